package io.millrace.deploy;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.server.config.Authentication;
import io.millrace.server.config.ConfigLoader;
import io.millrace.server.config.GatewayAuthentication;
import io.millrace.server.config.KafkaConfig;
import io.millrace.server.config.ServerConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.yaml.snakeyaml.Yaml;

class ComposeFileTest {

    @Test
    void everyServerIsSafeAndAdvertisesTheKafkaPortThatItPublishes() throws IOException {
        // Unlike Jackson, SnakeYAML resolves the merge keys.
        Object compose = new Yaml().load(Files.readString(Path.of("docker/compose.yaml")));
        List<String> addresses = new ArrayList<>();
        for (char letter = 'a'; letter <= 'f'; letter++) {
            Object service = Manifest.at(compose, "services", "millrace-" + letter);
            Map<String, String> environment = new HashMap<>(Map.of("MILLRACE_LISTEN_HOST", "0.0.0.0"));
            ((Map<?, ?>) Manifest.at(service, "environment"))
                    .forEach((name, value) -> environment.put(
                            name.toString(), value.toString().replaceAll("\\$\\{\\w+:[-?](.*)}", "$1")));

            ServerConfig config = ConfigLoader.load(environment);
            KafkaConfig kafka = config.kafka();

            assertThat(config.cluster().replicas()).isEqualTo(3);
            assertThat(config.security().authentication()).isEqualTo(Authentication.REQUIRED);
            assertThat(config.gateway().authentication()).isEqualTo(GatewayAuthentication.REQUIRED);
            assertThat(PodTemplate.strings(Manifest.at(service, "ports")))
                    .contains(kafka.externalAddress() + ":" + kafka.externalPort());
            addresses.add(kafka.externalAddress());
        }
        assertThat(addresses).doesNotHaveDuplicates().startsWith("127.0.0.1:9092");
    }
}
