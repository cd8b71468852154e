package io.millrace.controller.codec;

import com.google.protobuf.InvalidProtocolBufferException;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.controller.command.Quotas;
import io.millrace.controller.command.Stamp;
import io.millrace.controller.placement.Loads;
import io.millrace.proto.storage.v1.MetadataEntry;
import io.millrace.proto.storage.v1.MetadataQuotas;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Optional;

/** Puts the leader's stamp beside a command, and reads entries of the metadata log. Thread-safe. */
public final class MetadataEntryCodec {

    private MetadataEntryCodec() {}

    /** A command with its stamp, as it stands in the log. */
    public static ByteBuffer encode(Stamp stamp, MetadataEntry command) {
        MetadataEntry.Builder entry =
                command.toBuilder().setNowMillis(stamp.nowMillis()).setQuotas(quotas(stamp.quotas()));
        stamp.loads().map(LoadsCodec::encode).ifPresent(entry::setLoads);
        return ByteBuffer.wrap(entry.build().toByteArray());
    }

    /** What the leader wrote beside the command. */
    public static Stamp stamp(MetadataEntry entry) {
        Optional<Loads> loads = entry.hasLoads() ? Optional.of(LoadsCodec.decode(entry.getLoads())) : Optional.empty();
        return new Stamp(entry.getNowMillis(), quotas(entry.getQuotas()), loads);
    }

    /**
     * Reads an entry of the metadata log, whatever it is about.
     *
     * @throws IllegalArgumentException when it is corrupt or of a newer version: this replica must not go on
     */
    public static MetadataEntry parse(ByteBuffer bytes) {
        MetadataEntry entry;
        try {
            entry = MetadataEntry.parseFrom(bytes);
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalArgumentException("not a metadata command", e);
        }
        if (entry.getFeatureLevel() > FeatureLevels.KNOWN) {
            throw new IllegalArgumentException("the metadata log needs feature level " + entry.getFeatureLevel()
                    + ", but this version supports only level " + FeatureLevels.KNOWN + "; upgrade this server");
        }
        return entry;
    }

    private static MetadataQuotas quotas(Quotas quotas) {
        return MetadataQuotas.newBuilder()
                .setMinRetentionMillis(quotas.minRetention().toMillis())
                .setMaxRetentionMillis(quotas.maxRetention().toMillis())
                .setMaxRecordKib(quotas.maxRecordKib())
                .setShardsPerStream(quotas.shardsPerStream())
                .setShardsPerCluster(quotas.shardsPerCluster())
                .setConsumersPerStream(quotas.consumersPerStream())
                .setShardCountUpdatesPerDay(quotas.shardCountUpdatesPerDay())
                .setScaleFactor(quotas.scaleFactor())
                .setTagsPerStream(quotas.tagsPerStream())
                .setStreamsCreating(quotas.streamsCreating())
                .setOnDemandStreams(quotas.onDemandStreams())
                .setModeChangesPerDay(quotas.modeChangesPerDay())
                .setEncryptionChangesPerDay(quotas.encryptionChangesPerDay())
                .setConsumerGroups(quotas.consumerGroups())
                .setKafkaGroups(quotas.kafkaGroups())
                .setLeasesPerCluster(quotas.leasesPerCluster())
                .build();
    }

    private static Quotas quotas(MetadataQuotas quotas) {
        return new Quotas(
                Duration.ofMillis(quotas.getMinRetentionMillis()),
                Duration.ofMillis(quotas.getMaxRetentionMillis()),
                quotas.getMaxRecordKib(),
                quotas.getShardsPerStream(),
                quotas.getShardsPerCluster(),
                quotas.getConsumersPerStream(),
                quotas.getShardCountUpdatesPerDay(),
                quotas.getScaleFactor(),
                quotas.getTagsPerStream(),
                orUnlimited(quotas.getStreamsCreating()),
                orUnlimited(quotas.getOnDemandStreams()),
                orUnlimited(quotas.getModeChangesPerDay()),
                orUnlimited(quotas.getEncryptionChangesPerDay()),
                orUnlimited(quotas.getConsumerGroups()),
                quotas.getKafkaGroups(),
                orUnlimited(quotas.getLeasesPerCluster()));
    }

    /** Entries from before a limit existed were not decided by it. */
    private static int orUnlimited(int limit) {
        return limit == 0 ? Integer.MAX_VALUE : limit;
    }
}
