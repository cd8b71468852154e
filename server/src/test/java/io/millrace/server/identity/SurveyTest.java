package io.millrace.server.identity;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.id.NodeId;
import io.millrace.proto.internal.v1.IdentifyResponse;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class SurveyTest {

    private static final List<NodeId> LISTED = List.of(new NodeId("n1"), new NodeId("n2"), new NodeId("n3"));

    @Test
    void aNewcomerGivesWayToAMajority() {
        assertThat(survey(of("a"), of("b"), of("b")).mustStop()).isTrue();
        assertThat(survey(of("a"), of("a"), of("b")).mustStop()).isFalse();
        assertThat(survey(of("a"), of("b")).mustStop()).isFalse();
    }

    @Test
    void anEstablishedServerPrevailsOverTwoNewcomers() {
        assertThat(survey(established("a"), of("b"), of("b")).mustStop()).isFalse();
        assertThat(survey(of("b"), of("b"), established("a")).mustStop()).isTrue();
        assertThat(survey(of("b"), established("b"), established("a")).mustStop())
                .isFalse();
    }

    @Test
    void aServerWithOtherControllersStopsNobody() {
        assertThat(survey(of("a"), established("b").addControllers("alone")).mustStop())
                .isFalse();
    }

    @Test
    void anEstablishedServerGivesWayOnlyToALaterRestore() {
        IdentifyResponse.Builder restored = established("b").setRestoredMillis(1);
        assertThat(survey(established("a"), restored, restored).mustStop()).isTrue();
        assertThat(survey(restored, established("a"), established("a")).mustStop())
                .isFalse();
    }

    @Test
    void ofTwoSingleServersOnlyOneWithoutStreamsStops() {
        IdentifyResponse.Builder used = of("b").setHasStreams(true);
        assertThat(survey(of("a").setHasStreams(false), used).mustStop()).isTrue();
        assertThat(survey(of("a").setHasStreams(true), used).mustStop()).isFalse();
        assertThat(survey(of("a"), used).mustStop()).isFalse();
    }

    @Test
    void aProvisionalIdIsForeignOnlyIfTheMetadataSaysSo() {
        assertThat(survey(of("restoring-1"), established("a").setProvisionalId("restoring-1"))
                        .mustStop())
                .isFalse();
        assertThat(survey(of("restoring-1"), established("a")).mustStop()).isFalse();
        assertThat(survey(of("a"), of("restoring-1"), of("restoring-1")).mustStop())
                .isFalse();
        assertThat(survey(of("restoring-1"), established("a").setProvisionalId(""))
                        .mustStop())
                .isTrue();
    }

    @Test
    void anEmptyServerJoinsAMajorityOrAnUnopposedCluster() {
        assertThat(survey(of(""), of("a"), of("a")).choice()).contains(new ClusterStamp("a", ""));
        assertThat(survey(of(""), of("a"), of("")).choice()).contains(new ClusterStamp("a", ""));
        assertThat(survey(of(""), of("a")).choice()).isEmpty();
        assertThat(survey(of(""), of("a"), of("b")).choice()).isEmpty();
    }

    private static IdentifyResponse.Builder of(String cluster) {
        return IdentifyResponse.newBuilder().setClusterId(cluster);
    }

    private static IdentifyResponse.Builder established(String cluster) {
        return of(cluster).setEstablished(true);
    }

    /** The first server asks, and those that are left out are silent. */
    private static Survey survey(IdentifyResponse.Builder... servers) {
        Map<NodeId, IdentifyResponse> answers = new TreeMap<>();
        for (int i = 0; i < servers.length; i++) {
            answers.put(LISTED.get(i), servers[i].build());
        }
        return new Survey(servers[0].build(), Set.copyOf(LISTED), answers);
    }
}
