package io.millrace.kafkaclients;

import java.io.DataInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;

/** Sends single Kafka requests of any version, without the checks and retries of a real client. */
final class RawClient implements AutoCloseable {

    private final int port;
    private Socket socket;
    private int correlationId;
    private String clientId = "raw";

    RawClient(int port) {
        this.port = port;
    }

    /** Connects, and authenticates with SASL PLAIN. */
    static RawClient authenticated(int port, String user, String password) {
        RawClient client = new RawClient(port);
        client.authenticate(user, password);
        return client;
    }

    /** Authenticates with SASL PLAIN, which may be repeated. */
    void authenticate(String user, String password) {
        send(new SaslHandshakeRequestData().setMechanism("PLAIN"), 1);
        byte[] message = ("\0" + user + "\0" + password).getBytes(StandardCharsets.UTF_8);
        var response =
                call(new SaslAuthenticateRequestData().setAuthBytes(message), 2, SaslAuthenticateResponseData.class);
        if (response.errorCode() != 0) {
            close();
            throw new AssertionError(user + " was not authenticated: " + response);
        }
    }

    /** Sets the client ID of the following requests. */
    RawClient as(String id) {
        clientId = id;
        return this;
    }

    /** Returns the response, or empty if the server closed the connection. The next request then opens a new one. */
    Optional<ApiMessage> send(ApiMessage request, int version) {
        return send(request, version, 1);
    }

    /** Sends copies of a request in one write, and returns the response to the first. */
    Optional<ApiMessage> send(ApiMessage request, int version, int copies) {
        RequestHeader header =
                new RequestHeader(ApiKeys.forId(request.apiKey()), (short) version, clientId, ++correlationId);
        return send(RequestUtils.serialize(header.data(), header.headerVersion(), request, (short) version), copies)
                .map(response ->
                        AbstractResponse.parseResponse(response, header).data());
    }

    /** As {@link #send(ApiMessage, int)}, for a request that must be answered. */
    <T extends ApiMessage> T call(ApiMessage request, int version, Class<T> type) {
        return type.cast(send(request, version).orElseThrow());
    }

    /** Sends a frame, to which this adds the length. */
    Optional<ByteBuffer> send(ByteBuffer frame) {
        return send(frame, 1);
    }

    private Optional<ByteBuffer> send(ByteBuffer frame, int copies) {
        ByteBuffer bytes = ByteBuffer.allocate(copies * (4 + frame.remaining()));
        while (bytes.hasRemaining()) {
            bytes.putInt(frame.remaining()).put(frame.duplicate());
        }
        try {
            if (socket == null) {
                socket = new Socket(InetAddress.getLoopbackAddress(), port);
                socket.setSoTimeout(40_000);
            }
            socket.getOutputStream().write(bytes.array());
            DataInputStream in = new DataInputStream(socket.getInputStream());
            return Optional.of(ByteBuffer.wrap(in.readNBytes(in.readInt())));
        } catch (java.net.SocketTimeoutException e) {
            throw new AssertionError("the server neither responded nor closed the connection", e);
        } catch (IOException closed) {
            close();
            return Optional.empty();
        }
    }

    @Override
    public void close() {
        try {
            if (socket != null) {
                socket.close();
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } finally {
            socket = null;
        }
    }
}
