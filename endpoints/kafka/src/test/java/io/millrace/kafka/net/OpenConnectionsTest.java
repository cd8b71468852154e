package io.millrace.kafka.net;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.Channel;
import io.netty.channel.embedded.EmbeddedChannel;
import java.net.InetAddress;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class OpenConnectionsTest {

    private static final InetAddress LEAKING = InetAddress.ofLiteral("192.0.2.1");
    private static final InetAddress ORDINARY = InetAddress.ofLiteral("192.0.2.2");

    private final OpenConnections connections = new OpenConnections(4);

    @Test
    void anAddressWithFewConnectionsGetsThePlaceOfOneWithMany() {
        List<Channel> leaked =
                Stream.<Channel>generate(EmbeddedChannel::new).limit(6).toList();
        leaked.subList(0, 4)
                .forEach(it -> assertThat(connections.add(LEAKING, it)).isEmpty());
        assertThat(connections.add(LEAKING, leaked.get(4))).containsSame(leaked.get(4));

        assertThat(connections.add(ORDINARY, new EmbeddedChannel())).containsSame(leaked.get(3));
        assertThat(connections.add(ORDINARY, new EmbeddedChannel())).containsSame(leaked.get(2));
        assertThat(connections.add(LEAKING, leaked.get(5))).containsSame(leaked.get(5));

        leaked.forEach(Channel::close);
        assertThat(connections.add(ORDINARY, new EmbeddedChannel())).isEmpty();
    }
}
