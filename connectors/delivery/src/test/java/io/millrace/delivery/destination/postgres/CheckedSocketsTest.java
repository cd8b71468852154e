package io.millrace.delivery.destination.postgres;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.util.Properties;
import org.junit.jupiter.api.Test;

class CheckedSocketsTest {

    @Test
    void aWriteToADatabaseThatReadsNothingEnds() throws IOException {
        try (ServerSocket database = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            Properties properties = new Properties();
            properties.setProperty(
                    CheckedSockets.ADDRESSES, database.getInetAddress().getHostAddress());
            properties.setProperty(CheckedSockets.PORT, Integer.toString(database.getLocalPort()));
            try (Socket socket = new CheckedSockets(properties).createSocket()) {
                socket.setSoTimeout(200);

                assertThatThrownBy(() -> socket.getOutputStream().write(new byte[64 << 20]))
                        .isInstanceOf(SocketTimeoutException.class);

                assertThat(socket.isClosed()).isTrue();
            }
        }
    }
}
