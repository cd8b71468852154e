package io.millrace.delivery.destination.postgres;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.List;
import java.util.Properties;
import javax.net.SocketFactory;

/**
 * Gives the driver sockets that are connected to an allowed address, so that it never resolves the host name itself. The
 * driver instantiates this class by name.
 */
public final class CheckedSockets extends SocketFactory {

    /** The connection property with the numeric addresses, separated by spaces. */
    static final String ADDRESSES = "millraceAddresses";

    static final String PORT = "millracePort";

    private static final int CONNECT_TIMEOUT_MILLIS = 10_000;

    private final List<String> addresses;
    private final int port;

    public CheckedSockets(Properties properties) {
        addresses = List.of(properties.getProperty(ADDRESSES).split(" "));
        port = Integer.parseInt(properties.getProperty(PORT));
    }

    @Override
    public Socket createSocket() throws IOException {
        IOException failure = new IOException("the host has no address");
        for (String address : addresses) {
            Socket socket = new WriteTimeoutSocket();
            try {
                socket.connect(new InetSocketAddress(InetAddress.getByName(address), port), CONNECT_TIMEOUT_MILLIS);
                return socket;
            } catch (IOException e) {
                socket.close();
                failure = e;
            }
        }
        throw failure;
    }

    @Override
    public Socket createSocket(String host, int ignoredPort) throws IOException {
        return createSocket();
    }

    @Override
    public Socket createSocket(InetAddress host, int ignoredPort) throws IOException {
        return createSocket();
    }

    @Override
    public Socket createSocket(String host, int ignoredPort, InetAddress local, int localPort) throws IOException {
        return createSocket();
    }

    @Override
    public Socket createSocket(InetAddress host, int ignoredPort, InetAddress local, int localPort) throws IOException {
        return createSocket();
    }
}
