package io.millrace.common.net;

import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpTimeoutException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Calls through Java's HTTP client that end, and give up their connection, even if it dies without a sign. */
public final class HttpCalls {

    private HttpCalls() {}

    /** Begins a client that uses HTTP/1.1, because a timeout in HTTP/2 would leave the dead connection to the next call. */
    public static HttpClient.Builder client(Duration connectTimeout) {
        return HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).connectTimeout(connectTimeout);
    }

    /**
     * Sends a request, and waits for the whole response. The timeout of a request would not cover the response's body.
     *
     * @throws HttpTimeoutException if the response is not complete in time
     */
    public static <T> HttpResponse<T> send(
            HttpClient client, HttpRequest request, HttpResponse.BodyHandler<T> body, Duration timeout)
            throws IOException, InterruptedException {
        CompletableFuture<HttpResponse<T>> response = client.sendAsync(request, body);
        try {
            return response.get(timeout.toMillis(), TimeUnit.MILLISECONDS);
        } catch (ExecutionException e) {
            throw e.getCause() instanceof IOException failure ? failure : new IOException(e.getCause());
        } catch (TimeoutException e) {
            throw new HttpTimeoutException("no complete response within " + timeout.toSeconds() + " s");
        } finally {
            response.cancel(true);
        }
    }
}
