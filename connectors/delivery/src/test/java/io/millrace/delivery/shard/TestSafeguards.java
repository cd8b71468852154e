package io.millrace.delivery.shard;

import com.google.protobuf.ByteString;
import io.millrace.common.collection.NumberedMap;
import io.millrace.common.erasure.Envelopes;
import io.millrace.common.erasure.KeyHashes;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.StreamStatus;
import io.millrace.delivery.format.ErasedLines;
import io.millrace.delivery.format.ErasedLines.Fate;
import io.millrace.proto.api.v1.Erasure;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.pcollections.TreePMap;

/** The safeguards of a cluster at the latest feature level. */
final class TestSafeguards implements Safeguards {

    volatile boolean seals = true;
    volatile Optional<ErasedLines> erased = Optional.empty();

    /** Gives the stream an erasure of a key that covers the offsets before an end. */
    ErasedLines erase(String stream, ByteString key, long end, Fate ofLinesWithoutKeys) {
        ByteString salt = ByteString.copyFromUtf8("salt");
        Erasure erasure = Erasure.newBuilder()
                .setSalt(salt)
                .setKeyHashes(new KeyHashes(salt).ofAll(List.of(key)))
                .setRecordedMillis(Long.MAX_VALUE)
                .setNextShardNumber(3)
                .addOpenShards(2)
                .addEnds(end)
                .build();
        erased = Optional.of(new ErasedLines(
                stream(stream), List.of(erasure), Envelopes.NONE, List.of(), position -> ofLinesWithoutKeys));
        return erased.get();
    }

    static StreamInfo stream(String stream) {
        return new StreamInfo(
                1,
                stream,
                StreamStatus.ACTIVE,
                Duration.ofDays(1),
                0,
                1024,
                NumberedMap.empty(),
                TreePMap.empty(),
                3,
                TreePMap.empty(),
                TreePMap.empty());
    }

    @Override
    public byte[] secret() {
        return new byte[] {1};
    }

    @Override
    public boolean seals() {
        return seals;
    }

    @Override
    public Optional<ErasedLines> erased() {
        return erased;
    }
}
