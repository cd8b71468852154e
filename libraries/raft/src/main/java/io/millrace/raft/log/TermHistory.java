package io.millrace.raft.log;

import com.google.protobuf.ByteString;
import io.millrace.common.file.DurableFiles;
import io.millrace.common.log.LogPosition;
import io.millrace.proto.internal.v1.CommittedTerm;
import io.millrace.proto.internal.v1.CommittedTerms;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The latest terms of which a replica has applied entries. They show where two histories part, also when the log no longer reaches
 * back that far. A term may be missing, and may have begun before its index, but what the history says is true. One writer.
 *
 * <p>The file is {@code log-terms} in the group's directory. It holds a CRC-32C, and then a {@link CommittedTerms}. Versions before
 * feature level 11 ignore it.
 */
final class TermHistory {
    private static final Logger LOG = LoggerFactory.getLogger(TermHistory.class);

    private static final int MAX_TERMS = 1000;

    private final Path file;
    private volatile List<CommittedTerm> terms = List.of();

    TermHistory(Path groupDir) {
        file = groupDir.resolve("log-terms");
        try {
            if (Files.exists(file)) {
                terms = parse(ByteBuffer.wrap(Files.readAllBytes(file)));
            }
        } catch (IOException e) {
            LOG.warn("{} cannot be read and is ignored: {}", file, e.toString());
        }
    }

    private static List<CommittedTerm> parse(ByteBuffer bytes) throws IOException {
        if (bytes.remaining() < Integer.BYTES || bytes.getInt() != checksum(bytes.duplicate())) {
            throw new IOException("it fails its checksum");
        }
        return CommittedTerms.parseFrom(bytes).getTermsList();
    }

    /** Returns the terms, oldest first. */
    List<CommittedTerm> terms() {
        return terms;
    }

    /** Notes a committed entry, whose proposer is empty if Ratis has made it. It writes at most twice in a term. */
    void add(LogPosition entry, org.apache.ratis.thirdparty.com.google.protobuf.ByteString proposer) {
        CommittedTerm last = terms.isEmpty() ? CommittedTerm.getDefaultInstance() : terms.getLast();
        boolean isNew = entry.term() > last.getTerm();
        if (!isNew && (entry.term() < last.getTerm() || !last.getProposer().isEmpty() || proposer.isEmpty())) {
            return;
        }
        CommittedTerm term = CommittedTerm.newBuilder()
                .setTerm(entry.term())
                .setIndex(isNew ? entry.index() : last.getIndex())
                .setProposer(ByteString.copyFrom(proposer.toByteArray()))
                .build();
        List<CommittedTerm> next = new ArrayList<>(terms);
        // This also drops the terms of entries whose loss an operator has accepted.
        next.removeIf(earlier -> earlier.getIndex() >= term.getIndex());
        next.add(term);
        terms = List.copyOf(next.subList(Math.max(0, next.size() - MAX_TERMS), next.size()));
        byte[] message = CommittedTerms.newBuilder().addAllTerms(terms).build().toByteArray();
        try {
            DurableFiles.replace(
                    file,
                    ByteBuffer.allocate(Integer.BYTES + message.length)
                            .putInt(checksum(ByteBuffer.wrap(message)))
                            .put(message)
                            .array());
        } catch (IOException e) {
            // The log reports a disk that fails.
            LOG.debug("{} was not written", file, e);
        }
    }

    private static int checksum(ByteBuffer bytes) {
        CRC32C crc = new CRC32C();
        crc.update(bytes);
        return (int) crc.getValue();
    }
}
