package io.millrace.raft.socket;

import io.millrace.common.net.Endpoint;
import io.millrace.raft.RaftTls;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ProtocolException;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.util.Optional;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSession;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import jdk.net.ExtendedSocketOptions;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedOutputStream;
import org.apache.ratis.thirdparty.com.google.protobuf.MessageLite;
import org.apache.ratis.thirdparty.com.google.protobuf.Parser;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A blocking connection to the Raft port that carries Protocol Buffers, each after its length in four little-endian bytes. The leader begins
 * with the byte {@link #GREETING}, with which neither HTTP/2 nor TLS begins. The TLS handshake follows if the cluster uses TLS, and a
 * follower that admits the leader then returns the byte.
 *
 * <p>One thread may send while another receives. Any thread may close the socket, which makes both fail.
 */
public final class FrameSocket implements AutoCloseable {

    static final int GREETING = 0xB7;
    static final int HANDSHAKE_MILLIS = 20_000;

    private static final Logger LOG = LoggerFactory.getLogger(FrameSocket.class);

    /** Most entries fit into this, and take one system call. */
    private static final int REQUEST_BUFFER_BYTES = 128 << 10;

    private static final int RESPONSE_BUFFER_BYTES = 1 << 10;

    /** The array for a larger message is not kept for the next one. */
    private static final int MAX_KEPT_BYTES = 1280 << 10;

    private static final int KEEP_ALIVE_SECONDS = 10;

    private final Socket tcp;
    private final Socket secured;
    private final DataInputStream in;
    private final CodedOutputStream out;
    private byte[] kept = new byte[0];

    private FrameSocket(Socket tcp, Socket secured, int inputBytes, int outputBytes) throws IOException {
        this.tcp = tcp;
        this.secured = secured;
        in = new DataInputStream(new BufferedInputStream(secured.getInputStream(), inputBytes));
        out = CodedOutputStream.newInstance(secured.getOutputStream(), outputBytes);
    }

    /**
     * Connects a new socket to a follower. The caller closes the socket if this fails, and may do so to abandon the attempt.
     *
     * @throws IOException also if the follower's version, or a proxy in front of it, knows only gRPC
     */
    public static FrameSocket connect(Socket tcp, Endpoint follower, @Nullable RaftTls tls) throws IOException {
        tcp.connect(new InetSocketAddress(follower.host(), follower.port()), HANDSHAKE_MILLIS);
        configure(tcp);
        tcp.getOutputStream().write(GREETING);
        Socket secured = tls == null ? tcp : secure(tcp, tls, follower.host(), true);
        if (secured.getInputStream().read() != GREETING) {
            throw new ProtocolException("the greeting was not returned");
        }
        tcp.setSoTimeout(0);
        return new FrameSocket(tcp, secured, RESPONSE_BUFFER_BYTES, REQUEST_BUFFER_BYTES);
    }

    /** Continues the handshake of a socket whose greeting has been read. */
    static FrameSocket accept(Socket tcp, @Nullable RaftTls tls) throws IOException {
        configure(tcp);
        Socket secured = tls == null ? tcp : secure(tcp, tls, null, false);
        tcp.setSoTimeout(0);
        return new FrameSocket(tcp, secured, REQUEST_BUFFER_BYTES, RESPONSE_BUFFER_BYTES);
    }

    private static void configure(Socket tcp) throws IOException {
        tcp.setSoTimeout(HANDSHAKE_MILLIS);
        tcp.setTcpNoDelay(true);
        // The probes keep firewalls from forgetting an idle socket, and end that of a leader which has vanished.
        tcp.setKeepAlive(true);
        tcp.setOption(ExtendedSocketOptions.TCP_KEEPIDLE, KEEP_ALIVE_SECONDS);
        tcp.setOption(ExtendedSocketOptions.TCP_KEEPINTERVAL, KEEP_ALIVE_SECONDS);
    }

    /** Each connection has a context of its own, because a resumed session would skip the check of the certificates. */
    private static Socket secure(Socket tcp, RaftTls tls, @Nullable String host, boolean isClient) throws IOException {
        SSLContext context;
        try {
            context = SSLContext.getInstance("TLSv1.3");
            context.init(new KeyManager[] {tls.keys()}, new TrustManager[] {tls.trust()}, null);
        } catch (GeneralSecurityException e) {
            throw new SSLException(e);
        }
        SSLSocket socket = (SSLSocket) context.getSocketFactory().createSocket(tcp, host, tcp.getPort(), true);
        socket.setUseClientMode(isClient);
        SSLParameters parameters = socket.getSSLParameters();
        parameters.setNeedClientAuth(true);
        parameters.setEndpointIdentificationAlgorithm(isClient ? "HTTPS" : null);
        socket.setSSLParameters(parameters);
        socket.startHandshake();
        return socket;
    }

    Optional<SSLSession> session() {
        return secured instanceof SSLSocket tls ? Optional.of(tls.getSession()) : Optional.empty();
    }

    void returnGreeting() throws IOException {
        secured.getOutputStream().write(GREETING);
    }

    public void send(MessageLite message) throws IOException {
        out.writeFixed32NoTag(message.getSerializedSize());
        message.writeTo(out);
        out.flush();
    }

    /** Waits for the next message, and throws at the end of the connection. */
    public <T> T receive(Parser<T> parser, int maxBytes) throws IOException {
        int length = Integer.reverseBytes(in.readInt());
        if (length < 0 || length > maxBytes) {
            throw new ProtocolException(
                    "a message has " + Integer.toUnsignedString(length) + " bytes, but the limit is " + maxBytes);
        }
        if (length > kept.length && length <= MAX_KEPT_BYTES) {
            kept = new byte[Math.min(MAX_KEPT_BYTES, 2 * length)];
        }
        byte[] frame = length <= kept.length ? kept : new byte[length];
        // The JDK keeps a native buffer of the largest read for each thread.
        for (int offset = 0; offset < length; offset += REQUEST_BUFFER_BYTES) {
            in.readFully(frame, offset, Math.min(REQUEST_BUFFER_BYTES, length - offset));
        }
        return parser.parseFrom(frame, 0, length);
    }

    /** Returns whether a further message has begun to arrive. */
    boolean hasInput() throws IOException {
        return in.available() > 0
                || (secured instanceof SSLSocket && tcp.getInputStream().available() > 0);
    }

    /** Returns how much the kernel takes without a wait, even if the peer reads nothing. It grows with the traffic. */
    int sendBufferBytes() throws IOException {
        return tcp.getSendBufferSize();
    }

    /** Skips the closing message of TLS, which would wait for a blocked sender. */
    @Override
    public void close() {
        closeQuietly(tcp);
    }

    static void closeQuietly(Socket tcp) {
        try {
            tcp.close();
        } catch (IOException e) {
            LOG.debug("Closing {} has failed", tcp, e);
        }
    }
}
