package io.millrace.chaos.container;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;

/** A function's handler that runs in a container of its own, and prints its events. */
final class PrintingHandler {
    private PrintingHandler() {}

    public static void main(String[] args) throws IOException {
        HttpServer server = HttpServer.create(new InetSocketAddress(8080), 0);
        server.createContext("/", call -> {
            try (call) {
                call.getRequestBody().transferTo(System.out);
                System.out.println();
                call.sendResponseHeaders(200, -1);
            }
        });
        server.start();
        System.out.println("listening");
    }
}
