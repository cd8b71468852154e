package io.millrace.node.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.id.NodeId;
import io.millrace.node.fake.FakeCluster;
import io.millrace.node.fake.LateNews;
import io.millrace.node.fake.ManualEnvironment;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class RecentMetadataTest {

    private final ManualEnvironment env = new ManualEnvironment();
    private final LateNews news = new LateNews(new FakeCluster(new NodeId("self")));
    private final RecentMetadata metadata = new RecentMetadata(news, env.time());

    @Test
    void metadataIsConfirmedOnlyForAWhileAfterAControllerHasAnswered() {
        assertThat(metadata.isConfirmed()).isFalse();
        metadata.renew();
        news.loseControllers();

        env.advance(Duration.ofSeconds(14));
        metadata.renew();
        assertThat(metadata.isConfirmed()).isTrue();

        env.advance(Duration.ofSeconds(1));
        metadata.renew();
        assertThat(metadata.isConfirmed()).isFalse();
    }

    @Test
    void aConfirmationThatArrivesAfterAFreezeIsAlreadyOld() {
        news.await(() -> env.advance(Duration.ofMinutes(1)));

        metadata.renew();

        assertThat(metadata.isConfirmed()).isFalse();
    }
}
