package io.millrace.chaos.late;

import java.io.DataInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.EnumSet;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.EndTxnRequest;
import org.apache.kafka.common.requests.ProduceRequest;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;
import org.apache.kafka.common.requests.ResponseHeader;

/** Kafka's protocol. It counts the decisions of each transaction protocol. */
final class KafkaWire implements Wire {

    /** Java's client has no setting for the older transaction protocol. With this ID, it does not learn of the current one. */
    static final String OLDER_CLIENT = "java-older";

    private final Journal journal;
    private final Queue<Pending> pending = new ConcurrentLinkedQueue<>();

    private record Pending(RequestHeader header, Runnable ifAccepted) {}

    KafkaWire(Journal journal) {
        this.journal = journal;
    }

    /** Returns the event that counts the decisions of a client in one of the two protocols. */
    static String decisions(String client, boolean older) {
        return client + " EndTxn of the " + (older ? "older" : "current") + " protocol";
    }

    @Override
    public byte[] read(DataInputStream in) throws IOException {
        byte[] message = new byte[in.readInt()];
        in.readFully(message);
        return framed(ByteBuffer.wrap(message));
    }

    /**
     * Only accepted writes without a transaction are copied. A client takes a rejection for final, and the servers tell the late
     * requests of a transaction by their connection.
     */
    @Override
    public Set<Mishap> mishaps(byte[] request) {
        ByteBuffer bytes = unframed(request);
        RequestHeader header = RequestHeader.parse(bytes);
        return switch (header.apiKey()) {
            case PRODUCE ->
                ProduceRequest.parse(new ByteBufferAccessor(bytes), header.apiVersion())
                                        .transactionalId()
                                == null
                        ? EnumSet.allOf(Mishap.class)
                        : Wire.super.mishaps(request);
            case INIT_PRODUCER_ID, ADD_PARTITIONS_TO_TXN, END_TXN -> Wire.super.mishaps(request);
            default -> Set.of(Mishap.DELAYED);
        };
    }

    @Override
    public void delivering(byte[] request) {
        delivering(request, () -> {});
    }

    @Override
    public void delivering(byte[] request, Runnable ifAccepted) {
        RequestHeader header = RequestHeader.parse(unframed(request));
        if (header.apiKey() == ApiKeys.END_TXN) {
            journal.count(decisions(
                    header.clientId(), header.apiVersion() <= EndTxnRequest.LAST_STABLE_VERSION_BEFORE_TRANSACTION_V2));
        }
        pending.add(new Pending(header, ifAccepted));
    }

    @Override
    public byte[] answered(byte[] response) {
        Pending request = pending.remove();
        RequestHeader header = request.header();
        AbstractResponse parsed = AbstractResponse.parseResponse(unframed(response), header);
        if (parsed.errorCounts().keySet().equals(Set.of(Errors.NONE))) {
            request.ifAccepted().run();
        }
        if (parsed.data() instanceof ApiVersionsResponseData versions
                && header.clientId().equals(OLDER_CLIENT)) {
            versions.finalizedFeatures().removeIf(feature -> feature.name().equals("transaction.version"));
            ResponseHeader answer = header.toResponseHeader();
            return framed(RequestUtils.serialize(answer.data(), answer.headerVersion(), versions, header.apiVersion()));
        }
        return response;
    }

    private static byte[] framed(ByteBuffer message) {
        return ByteBuffer.allocate(Integer.BYTES + message.remaining())
                .putInt(message.remaining())
                .put(message)
                .array();
    }

    private static ByteBuffer unframed(byte[] frame) {
        return ByteBuffer.wrap(frame).position(Integer.BYTES).slice();
    }
}
