package io.millrace.common.auth;

import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/**
 * Carries a Kafka client's ID from the Kafka port to the quotas of its server. It is no part of the caller, because it proves
 * nothing, and must be neither stored nor passed on to other servers.
 */
public final class ClientIds {

    private static final Metadata.Key<byte[]> HEADER =
            Metadata.Key.of("millrace-client-id-bin", Metadata.BINARY_BYTE_MARSHALLER);

    private ClientIds() {}

    /** Returns a channel whose calls are made for the client with this ID, which may be empty. */
    public static Channel callFor(String clientId, Channel channel) {
        return ClientInterceptors.intercept(channel, MetadataUtils.newAttachHeadersInterceptor(headers(clientId)));
    }

    /** Returns the headers of such a call. */
    public static Metadata headers(String clientId) {
        Metadata headers = new Metadata();
        headers.put(HEADER, clientId.getBytes(StandardCharsets.UTF_8));
        return headers;
    }

    /** Returns the client ID of a call from the Kafka port, or empty for any other call. */
    public static Optional<String> of(Metadata headers) {
        return Optional.ofNullable(headers.get(HEADER)).map(bytes -> new String(bytes, StandardCharsets.UTF_8));
    }
}
