package io.millrace.delivery.retry;

import io.millrace.common.env.RandomSource;
import io.millrace.delivery.destination.TableSink;
import io.millrace.delivery.format.Compression;
import io.millrace.delivery.format.ErasedLines;
import io.millrace.delivery.format.ObjectBytes;
import io.millrace.delivery.name.ReceiptNames;
import io.millrace.delivery.shard.FailedLoads;
import io.millrace.delivery.shard.Safeguards;
import io.millrace.delivery.shard.StagedCopy;
import io.millrace.delivery.shard.Staging;
import io.millrace.delivery.shard.Target;
import io.millrace.objectstore.ObjectStore;
import io.millrace.objectstore.ObjectSweep;
import io.millrace.objectstore.ObjectSweep.Edit;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/**
 * Removes erased records from the objects of a delivery: error files, receipts, staged copies, and the errors that wait for a table's
 * commit. Each is replaced under its name, without a lease. That is safe because a receipt names the lines of its file one by one, and
 * because whoever reads one of these objects to write another removes the same lines. One thread; calls block.
 */
public final class ErrorEraser implements ObjectSweep.Editor {

    private static final Pattern COPY =
            Pattern.compile("(?s).*" + Pattern.quote(Staging.NAME) + "(\\p{XDigit}{32}|retries/[^/]+\\.copy)");

    private static final String UNFINISHED_RETRY =
            "It has the files of an unfinished retry. Run 'millrace delivery retry-errors'.";
    private static final String UNFINISHED_RANGE =
            "It has a batch that is not delivered yet. Resume its delivery, or end the stall.";
    private static final String UNLABELED = "It was staged before the upgrade, and cannot be searched. Delete it once"
            + " no delivery with this prefix is stalled, and 'millrace delivery retry-errors' has finished.";

    private final Target target;
    private final ObjectStore bucket;
    private final ErasedLines erased;
    private final byte[] secret;
    private final RandomSource random;
    private final Predicate<StagedCopy.Label> isLeftover;

    /**
     * Creates the eraser of a delivery.
     *
     * @param bucket has its error output
     * @param secret see {@link Safeguards#secret}
     * @param isLeftover whether no holder of its shard will read a copy again
     */
    public ErrorEraser(
            Target target,
            ObjectStore bucket,
            ErasedLines erased,
            byte[] secret,
            RandomSource random,
            Predicate<StagedCopy.Label> isLeftover) {
        this.target = target;
        this.bucket = bucket;
        this.erased = erased;
        this.secret = secret;
        this.random = random;
        this.isLeftover = isLeftover;
    }

    /** Returns error lines without the erased ones. Unreadable ones are returned as they are, and left to the caller. */
    static ObjectBytes withoutErased(ObjectBytes lines, Compression compression, Safeguards safeguards) {
        Optional<ErasedLines> erased = lines.length() == 0 ? Optional.empty() : safeguards.erased();
        try {
            return erased.isEmpty()
                    ? lines
                    : erased.get().errors(lines, compression, "errors").rest().orElse(lines);
        } catch (IOException unreadable) {
            return lines;
        }
    }

    /** Returns the contents of an error file or a receipt without the erased records; they are empty if no line of a file is left. */
    public static ObjectBytes withoutErased(
            String key, ObjectBytes contents, Compression usual, Safeguards safeguards) {
        Optional<ErasedLines> erased = safeguards.erased();
        try {
            return erased.isEmpty()
                    ? contents
                    : judge(erased.get(), key, contents, usual).rest().orElse(contents);
        } catch (IOException | IllegalArgumentException unreadable) {
            return contents;
        }
    }

    private static ErasedLines.Result judge(ErasedLines erased, String key, ObjectBytes contents, Compression usual)
            throws IOException {
        return ReceiptNames.errorFile(key).isPresent()
                ? judge(erased, RetryReceipt.read(contents.open(), Long.MAX_VALUE))
                : erased.errors(contents, Compression.of(contents, usual), key);
    }

    private static ErasedLines.Result judge(ErasedLines erased, RetryReceipt receipt) throws IOException {
        Map<ObjectBytes, ObjectBytes> changes = new HashMap<>();
        Optional<String> problem = Optional.empty();
        for (ObjectBytes lines : receipt.lines()) {
            ErasedLines.Result result = erased.errors(lines, Compression.NONE, "");
            result.rest().ifPresent(rest -> changes.put(lines, rest));
            problem = problem.or(result::problem);
        }
        return new ErasedLines.Result(
                changes.isEmpty()
                        ? Optional.empty()
                        : Optional.of(receipt.withLines(lines -> changes.getOrDefault(lines, lines))
                                .toBytes()),
                problem);
    }

    @Override
    public boolean concerns(String key) {
        return isErrorFile(key)
                || isReceipt(key)
                || COPY.matcher(key).matches()
                || TableSink.isPending(key, target.id());
    }

    /** The report of a failed load has no records. */
    private boolean isErrorFile(String key) {
        return target.isError(key) && !FailedLoads.isReport(target.output(), key);
    }

    private boolean isReceipt(String key) {
        return RetryLease.isReceipt(key)
                && ReceiptNames.errorFile(key).filter(this::isErrorFile).isPresent();
    }

    @Override
    public Edit edit(String key, boolean isCurrent, InputStream object) throws IOException {
        if (COPY.matcher(key).matches()) {
            return copy(isCurrent, new DataInputStream(new BufferedInputStream(object)));
        }
        if (isReceipt(key)) {
            return receipt(key, isCurrent, RetryReceipt.read(object, Long.MAX_VALUE));
        }
        if (!isErrorFile(key)) {
            return pending(new BufferedInputStream(object));
        }
        ObjectBytes contents = new ObjectBytes();
        object.transferTo(contents);
        Compression compression = Compression.of(contents, target.errorCompression());
        ErasedLines.Result result = erased.errors(contents, compression, key);
        // A retry finds a receipt only through its file.
        if (isCurrent && result.rest().filter(rest -> rest.length() == 0).isPresent() && hasStagedFiles(key)) {
            return Edit.busy(UNFINISHED_RETRY);
        }
        return edit(result, target.route().traits().withEncoding(compression.contentEncoding()));
    }

    private Edit receipt(String key, boolean isCurrent, RetryReceipt receipt) throws IOException {
        if (!receipt.hasFiles()) {
            return edit(judge(erased, receipt), ownTraits());
        }
        return isCurrent && hasStagedFiles(ReceiptNames.errorFile(key).orElseThrow())
                ? Edit.busy(UNFINISHED_RETRY)
                : Edit.DELETE;
    }

    private boolean hasStagedFiles(String errorFile) {
        return new RetryLease(bucket, "", errorFile)
                .read(0)
                .filter(RetryReceipt::hasFiles)
                .isPresent();
    }

    /** The first line names the object that the rest is to become. It stays, because a commit may refer to the file. */
    private Edit pending(InputStream in) throws IOException {
        ObjectBytes head = new ObjectBytes();
        for (int next = in.read(); next >= 0 && next != '\n'; next = in.read()) {
            head.write(next);
        }
        String key = new String(head.open().readAllBytes(), StandardCharsets.UTF_8);
        ObjectBytes contents = new ObjectBytes();
        in.transferTo(contents);
        ErasedLines.Result result = judge(erased, key, contents, target.errorCompression());
        head.write('\n');
        result.rest().ifPresent(head::take);
        return edit(new ErasedLines.Result(result.rest().map(rest -> head), result.problem()), ObjectStore.Traits.NONE);
    }

    private Edit copy(boolean isCurrent, DataInputStream in) throws IOException {
        Optional<StagedCopy.Label> found = StagedCopy.Label.read(in);
        if (found.isEmpty()) {
            return isCurrent ? Edit.busy(UNLABELED) : Edit.DELETE;
        }
        StagedCopy.Label label = found.get();
        if (!label.stream().equals(erased.stream()) || !erased.covers(label.first())) {
            return Edit.KEEP;
        }
        if (!isCurrent || isLeftover.test(label)) {
            return Edit.DELETE;
        }
        if (label.kind() == StagedCopy.Kind.FILES) {
            return Edit.busy(UNFINISHED_RANGE);
        }
        StagedCopy.Erased result = StagedCopy.open(label, in, secret).without(erased);
        return result.isClean()
                ? result.rest()
                        .map(rest -> Edit.replace(rest.sealed(secret, random), ownTraits()))
                        .orElse(Edit.KEEP)
                : Edit.busy(UNFINISHED_RANGE);
    }

    private static Edit edit(ErasedLines.Result result, ObjectStore.Traits traits) {
        return result.rest()
                .map(rest -> Edit.replace(rest, traits))
                .orElse(Edit.KEEP)
                .with(result.problem());
    }

    private ObjectStore.Traits ownTraits() {
        return new ObjectStore.Traits(target.route().traits().bucketOwner(), "");
    }
}
