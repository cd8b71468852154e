package io.millrace.testkit.cluster;

import io.millrace.testkit.Await;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;

/** Sends Kafka requests to one server, without the routing and the retries of a real client. */
public final class KafkaRequests {

    /** The responses to so many requests fit into a socket's buffer. */
    private static final int WINDOW = 100;

    private KafkaRequests() {}

    /** Pipelines requests of one version on a new connection, and returns their responses in the same order. */
    public static <T> List<T> call(Node broker, int version, List<? extends ApiMessage> requests, Class<T> type) {
        List<RequestHeader> headers = new ArrayList<>();
        List<T> responses = new ArrayList<>();
        try (Socket socket = new Socket(broker.host(), broker.port())) {
            socket.setSoTimeout((int) Await.LIMIT.toMillis());
            socket.setTcpNoDelay(true);
            DataInputStream in = new DataInputStream(new BufferedInputStream(socket.getInputStream()));
            while (responses.size() < requests.size()) {
                while (headers.size() < Math.min(requests.size(), responses.size() + WINDOW)) {
                    ApiMessage request = requests.get(headers.size());
                    RequestHeader header =
                            new RequestHeader(ApiKeys.forId(request.apiKey()), (short) version, "raw", headers.size());
                    ByteBuffer body =
                            RequestUtils.serialize(header.data(), header.headerVersion(), request, header.apiVersion());
                    socket.getOutputStream()
                            .write(ByteBuffer.allocate(Integer.BYTES + body.remaining())
                                    .putInt(body.remaining())
                                    .put(body)
                                    .array());
                    headers.add(header);
                }
                ByteBuffer response = ByteBuffer.wrap(in.readNBytes(in.readInt()));
                responses.add(type.cast(AbstractResponse.parseResponse(response, headers.get(responses.size()))
                        .data()));
            }
            return responses;
        } catch (IOException e) {
            throw new UncheckedIOException("cannot call " + broker, e);
        }
    }
}
