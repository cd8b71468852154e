package io.millrace.controller.stream.command;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.millrace.common.auth.StoredSecret;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.metadata.AccessKeyInfo;
import io.millrace.common.metadata.OptionCodec;
import io.millrace.common.metadata.RecordDistribution;
import io.millrace.common.metadata.ShardMetric;
import io.millrace.common.metadata.StreamMode;
import io.millrace.controller.command.MetadataCommands;
import io.millrace.controller.command.Response;
import io.millrace.controller.command.World;
import io.millrace.proto.storage.v1.MetadataEntry;
import io.millrace.proto.storage.v1.MetricNames;
import io.millrace.proto.storage.v1.UpdateStreamOptionCommand;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class StreamOptionsTest {

    private final World world = World.withGroups().stream("s", 1);

    private static MetadataEntry option(UpdateStreamOptionCommand.Builder option) {
        return MetadataCommands.updateStreamOption("s", option);
    }

    private UpdateStreamOptionCommand.Builder auto() {
        return of().setDistribution(OptionCodec.rule(RecordDistribution.AUTO));
    }

    private static UpdateStreamOptionCommand.Builder of() {
        return UpdateStreamOptionCommand.newBuilder();
    }

    private static MetricNames names(ShardMetric... metrics) {
        return MetricNames.newBuilder()
                .addAllNames(OptionCodec.names(List.of(metrics)))
                .build();
    }

    @Test
    void metricsAreSwitchedOneByOneAndTheAnswerHasBothStates() {
        world.accept(option(of().setEnableMetrics(names(ShardMetric.OUTGOING_BYTES))));
        Response.StreamChanged change =
                (Response.StreamChanged) world.accept(option(of().setEnableMetrics(names(ShardMetric.INCOMING_BYTES))));
        assertThat(change.before().options().shardMetrics()).containsExactly(ShardMetric.OUTGOING_BYTES);
        assertThat(change.after().options().shardMetrics())
                .containsExactly(ShardMetric.INCOMING_BYTES, ShardMetric.OUTGOING_BYTES);
        world.accept(option(of().setDisableMetrics(names(ShardMetric.OUTGOING_BYTES))));
        assertThat(world.stream("s").options().shardMetrics()).containsExactly(ShardMetric.INCOMING_BYTES);
        world.refuse(option(of().setEnableMetrics(names())), ErrorCode.VALIDATION, "'shardLevelMetrics'");
    }

    @Test
    void recordSizeStaysInItsBounds() {
        world.accept(option(of().setMaxRecordKib(10_240)));
        assertThat(world.stream("s").maxRecordKib()).isEqualTo(10_240);
        world.refuse(option(of().setMaxRecordKib(10_241)), ErrorCode.VALIDATION, "maxRecordSizeInKiB");
        world.refuse(option(of().setMaxRecordKib(1023)), ErrorCode.VALIDATION, "maxRecordSizeInKiB");
    }

    @Test
    void optionsOutliveOtherChangesOfTheStream() {
        world.accept(option(of().setEncryptionKeyId("alias/k")));
        world.finishReshard("s");
        world.accept(MetadataCommands.tagStream("s", "", Map.of("a", "b")));
        assertThat(world.stream("s").options().encryptionKeyId()).isEqualTo("alias/k");
        world.accept(option(of().setEncryptionKeyId("")));
        assertThat(world.stream("s").options().isEncrypted()).isFalse();
    }

    @Test
    void warmThroughputNeedsOnDemandAndTheCommitment() {
        MetadataEntry warm = option(of().setWarmThroughputMibps(100));
        world.refuse(warm, ErrorCode.VALIDATION, "On-Demand mode");
        world.accept(MetadataCommands.updateStreamMode("s", StreamMode.ON_DEMAND));
        world.refuse(warm, ErrorCode.VALIDATION, "MinimumThroughputBillingCommitment");
        world.accept(MetadataCommands.updateAccount(true));
        world.refuse(option(of().setWarmThroughputMibps(10_241)), ErrorCode.VALIDATION, "'warmThroughputMiBps'");
        world.accept(warm);
        assertThat(world.stream("s").options().warmThroughputMibps()).isEqualTo(100);
    }

    @Test
    void theCommitmentLastsADayAtLeast() {
        world.accept(MetadataCommands.updateAccount(true));
        world.wait(Duration.ofHours(1)).accept(MetadataCommands.updateAccount(false));
        assertThat(world.image().account().isCommitted(world.nowMillis())).isTrue();
        world.wait(Duration.ofHours(23));
        assertThat(world.image().account().isCommitted(world.nowMillis())).isFalse();
    }

    @Test
    void evenDistributionIsForOnDemandStreams() {
        world.refuse(option(auto()), ErrorCode.INVALID_ARGUMENT, "On-Demand mode");
        world.accept(MetadataCommands.updateStreamMode("s", StreamMode.ON_DEMAND));
        world.accept(option(auto()));
        assertThat(world.stream("s").options().distribution()).isEqualTo(RecordDistribution.AUTO);
    }

    @Test
    void policiesAndTagsOfConsumersGoWithThem() {
        world.accept(MetadataCommands.registerConsumer("s", "c", Map.of("a", "1")));
        world.accept(MetadataCommands.tagStream("s", "c", Map.of("b", "2")));
        world.accept(MetadataCommands.untagStream("s", "c", List.of("a")));
        world.accept(MetadataCommands.putPolicy("s", "c", "{}"));
        assertThat(world.stream("s").consumers().get("c").tags()).isEqualTo(Map.of("b", "2"));
        assertThat(world.stream("s").consumers().get("c").policy()).isEqualTo("{}");
        assertThat(world.stream("s").tags()).isEmpty();
        world.refuse(MetadataCommands.putPolicy("s", "", ""), ErrorCode.RESOURCE_NOT_FOUND, "No resource policy");
        world.refuse(MetadataCommands.putPolicy("s", "d", "{}"), ErrorCode.RESOURCE_NOT_FOUND, "Consumer d");
        world.accept(MetadataCommands.putPolicy("s", "c", ""));
        assertThat(world.stream("s").consumers().get("c").policy()).isEmpty();
    }

    @Test
    void accessKeysComeAndGo() {
        StoredSecret secret = new StoredSecret.Clear("hidden");
        world.accept(MetadataCommands.createAccessKey("ID", secret, "", "words"));
        assertThat(world.image().accessKey("ID").orElseThrow().secret()).isEqualTo(secret);
        assertThat(world.image().accessKey("ID").orElseThrow().toString()).doesNotContain("hidden");
        world.refuse(
                MetadataCommands.createAccessKey("ID", secret, "", ""), ErrorCode.RESOURCE_IN_USE, "already exists");
        world.accept(MetadataCommands.deleteAccessKey("ID"));
        world.refuse(MetadataCommands.deleteAccessKey("ID"), ErrorCode.RESOURCE_NOT_FOUND, "no access key ID");
    }

    @Test
    void sealingChangesTheSecretsOfAccessKeysThatAreThere() {
        StoredSecret.Sealed sealed =
                new StoredSecret.Sealed("k", ByteString.copyFromUtf8("n"), ByteString.copyFromUtf8("c"));
        world.accept(MetadataCommands.createAccessKey("ID", new StoredSecret.Clear("secret"), "", "words"));
        AccessKeyInfo before = world.image().accessKey("ID").orElseThrow();
        MetadataEntry command = MetadataCommands.sealAccessKeys(Map.of("ID", sealed, "GONE", sealed));
        assertThat(world.accept(command)).isEqualTo(new Response.AccessKeysSealed(true));
        assertThat(world.image().accessKeys()).isEqualTo(Map.of("ID", before.withSecret(sealed)));
        assertThat(world.accept(command)).isEqualTo(new Response.AccessKeysSealed(false));
    }
}
