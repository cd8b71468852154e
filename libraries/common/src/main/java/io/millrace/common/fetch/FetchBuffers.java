package io.millrace.common.fetch;

import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.stub.MetadataUtils;
import java.io.InputStream;
import java.util.Optional;

/**
 * Carries a {@link FetchBuffer} along with a call within one process. Protocol Buffers would copy direct memory, but such a
 * call passes a header's stream as the same object. Over a network, the header is empty and has no effect.
 */
public final class FetchBuffers implements ServerInterceptor {

    private static final Context.Key<FetchBuffer> CURRENT = Context.key("fetch-buffer");

    private static final Metadata.Key<InputStream> HEADER =
            Metadata.Key.of("millrace-fetch-buffer-bin", new Metadata.BinaryStreamMarshaller<InputStream>() {
                @Override
                public InputStream toStream(InputStream value) {
                    return value;
                }

                @Override
                public InputStream parseStream(InputStream stream) {
                    return stream;
                }
            });

    /** Returns a channel whose calls lend a buffer. */
    public static Channel lending(FetchBuffer buffer, Channel channel) {
        Metadata headers = new Metadata();
        headers.put(HEADER, new Carrier(buffer));
        return ClientInterceptors.intercept(channel, MetadataUtils.newAttachHeadersInterceptor(headers));
    }

    /** Returns the buffer that the current call lends. */
    public static Optional<FetchBuffer> current() {
        return Optional.ofNullable(CURRENT.get());
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        return headers.get(HEADER) instanceof Carrier carrier
                ? Contexts.interceptCall(Context.current().withValue(CURRENT, carrier.buffer), call, headers, next)
                : next.startCall(call, headers);
    }

    private static final class Carrier extends InputStream {
        private final FetchBuffer buffer;

        Carrier(FetchBuffer buffer) {
            this.buffer = buffer;
        }

        @Override
        public int read() {
            return -1;
        }

        @Override
        public int read(byte[] bytes, int offset, int length) {
            return length == 0 ? 0 : -1;
        }
    }
}
