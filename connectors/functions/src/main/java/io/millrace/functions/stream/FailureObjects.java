package io.millrace.functions.stream;

import com.google.protobuf.ByteString;
import io.millrace.common.erasure.Envelopes;
import io.millrace.common.erasure.ErasedRecords;
import io.millrace.common.erasure.Verdict;
import io.millrace.common.record.SequenceNumber;
import io.millrace.common.record.StoredRecord;
import io.millrace.functions.call.FailureEnvelopes;
import io.millrace.objectstore.Content;
import io.millrace.objectstore.ObjectStore;
import io.millrace.objectstore.ObjectSweep;
import io.millrace.objectstore.ObjectSweep.Edit;
import io.millrace.proto.api.v1.Erasure;
import io.millrace.proto.api.v1.FailureDestination;
import io.millrace.proto.api.v1.FunctionInfo;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/** Removes erased records from the failure records that a function has written to a bucket. Not thread-safe. */
public final class FailureObjects implements ObjectSweep.Editor {

    private static final String MIXED =
            "It has aggregates that mix a key with others. Erasing with aggregates removes those whole.";

    private final ErasedRecords erased;

    private FailureObjects(ErasedRecords erased) {
        this.erased = erased;
    }

    /**
     * Returns the sweep of a function's failure bucket, or empty if it has none.
     *
     * @param erasures of its stream
     */
    public static Optional<ObjectSweep> sweep(
            FunctionInfo function, List<Erasure> erasures, Function<String, ObjectStore> buckets) {
        FailureDestination destination = function.getSpec().getOnFailure();
        if (!destination.hasBucket()) {
            return Optional.empty();
        }
        return Optional.of(new ObjectSweep(
                "the failure records of function " + function.getName() + " (bucket " + destination.getBucket() + ")",
                () -> Optional.of(new ObjectSweep.Folder(buckets.apply(destination.getBucket()), prefix(function))),
                new FailureObjects(ErasedRecords.of(erasures, new FailureEnvelopes()))));
    }

    static String prefix(FunctionInfo function) {
        return "aws/lambda/" + function.getId() + "/";
    }

    @Override
    public boolean concerns(String key) {
        return key.endsWith(".json");
    }

    @Override
    public Edit edit(String key, boolean isCurrent, InputStream contents) throws IOException {
        Verdict verdict = FailureEnvelopes.failureRecord(contents.readAllBytes(), this::judgeOf);
        if (verdict instanceof Verdict.Edit(ByteBuffer rest)) {
            return Edit.replace(Content.of(ByteString.copyFrom(rest).toByteArray()), ObjectStore.Traits.NONE);
        }
        if (verdict.equals(Verdict.MIXED)) {
            return Edit.KEEP.with(Optional.of(MIXED));
        }
        return verdict.equals(Verdict.REMOVE) ? Edit.DELETE : Edit.KEEP;
    }

    /** The objects are of one stream, and are never cut into parts. */
    private Envelopes.Contents judgeOf(String sequenceNumber) {
        return new Envelopes.Contents() {
            @Override
            public Verdict judge(String stream, StoredRecord record) {
                SequenceNumber position = SequenceNumber.parse(sequenceNumber);
                return erased.judge(position.shardNumber(), position.offset(), record);
            }

            @Override
            public Verdict judgeUnknown(String stream) {
                return Verdict.MIXED;
            }
        };
    }
}
