package io.millrace.chaos;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.zip.GZIPInputStream;

/** An HTTP endpoint on this machine that counts the records of each request id once. It can keep its answers back. */
final class RememberingEndpoint implements AutoCloseable {

    private static final Pattern DATA = Pattern.compile("\"data\":\"([^\"]*)\"");

    private final HttpServer server;
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final Map<String, List<String>> requests = new ConcurrentHashMap<>();
    private final AtomicInteger held = new AtomicInteger();
    private volatile CountDownLatch answers = new CountDownLatch(0);

    RememberingEndpoint() {
        try {
            server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        server.setExecutor(threads);
        server.createContext("/", this::take);
        server.start();
    }

    String url() {
        return "http://127.0.0.1:" + server.getAddress().getPort() + "/";
    }

    private void take(HttpExchange exchange) throws IOException {
        try (exchange) {
            String id = exchange.getRequestHeaders().getFirst("X-Amz-Firehose-Request-Id");
            try (InputStream body = new GZIPInputStream(exchange.getRequestBody())) {
                String text = new String(body.readAllBytes(), StandardCharsets.US_ASCII);
                requests.computeIfAbsent(id, unknown -> lines(text));
            }
            CountDownLatch latch = answers;
            held.addAndGet(latch.getCount() > 0 ? 1 : 0);
            latch.await();
            byte[] answer = ("{\"requestId\":\"" + id + "\",\"timestamp\":0}").getBytes(StandardCharsets.US_ASCII);
            exchange.getResponseHeaders().set("Content-Type", "application/json");
            exchange.sendResponseHeaders(200, answer.length);
            exchange.getResponseBody().write(answer);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private static List<String> lines(String body) {
        return DATA.matcher(body)
                .results()
                .map((MatchResult one) -> new String(Base64.getDecoder().decode(one.group(1)), StandardCharsets.UTF_8))
                .toList();
    }

    /** Takes records from now on, and says nothing. */
    void hold() {
        answers = new CountDownLatch(1);
    }

    /** Requests that were taken without an answer. */
    int held() {
        return held.get();
    }

    void goOn() {
        answers.countDown();
    }

    /** All that it has counted, sorted. */
    List<String> lines() {
        return requests.values().stream().flatMap(List::stream).sorted().toList();
    }

    @Override
    public void close() {
        goOn();
        server.stop(0);
        threads.shutdownNow();
    }
}
