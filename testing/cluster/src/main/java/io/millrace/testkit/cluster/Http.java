package io.millrace.testkit.cluster;

import io.millrace.testkit.Await;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;

/** Sends HTTP/1.1 requests, and returns the bodies of the responses, whatever their status. */
public final class Http {
    private Http() {}

    public static String get(String url) {
        return send(HttpRequest.newBuilder(URI.create(url)));
    }

    /** Uses a new connection, because the server may have restarted since the last request. */
    public static String send(HttpRequest.Builder request) {
        return HttpClient.newBuilder()
                .version(HttpClient.Version.HTTP_1_1)
                .build()
                .sendAsync(request.timeout(Await.LIMIT).build(), HttpResponse.BodyHandlers.ofString())
                .join()
                .body();
    }
}
