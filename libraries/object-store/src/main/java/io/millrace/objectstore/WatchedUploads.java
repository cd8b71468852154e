package io.millrace.objectstore;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import software.amazon.awssdk.http.ContentStreamProvider;
import software.amazon.awssdk.http.ExecutableHttpRequest;
import software.amazon.awssdk.http.HttpExecuteRequest;
import software.amazon.awssdk.http.HttpExecuteResponse;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.http.SdkHttpMethod;

/**
 * Fails an upload that stands still, so that the SDK repeats it on another connection. Thread-safe.
 *
 * <p>Java's URL connections have no timeout for writes, so an upload to a machine that has vanished blocks until TCP gives up, which takes
 * about 15 minutes. With TLS, even closing the connection waits for that. A request with a body therefore runs on a thread of its own,
 * which its caller abandons. That thread gets no more of the body, and ends with its connection.
 */
final class WatchedUploads implements SdkHttpClient {
    private final SdkHttpClient client;
    private final Duration timeout;
    private final ExecutorService threads = Executors.newCachedThreadPool(task -> {
        Thread thread = new Thread(task, "s3-upload");
        thread.setDaemon(true);
        return thread;
    });

    /** @param timeout how long a request may read nothing from its body, which includes its wait for the response */
    WatchedUploads(SdkHttpClient client, Duration timeout) {
        this.client = client;
        this.timeout = timeout;
    }

    @Override
    public ExecutableHttpRequest prepareRequest(HttpExecuteRequest request) {
        return request.contentStreamProvider()
                .<ExecutableHttpRequest>map(body -> new Upload(request, body))
                .orElseGet(() -> client.prepareRequest(withLength(request)));
    }

    /** A URL connection sends a Content-Length only with a body, and Google Cloud Storage rejects a PUT without one, such as a copy. */
    private static HttpExecuteRequest withLength(HttpExecuteRequest request) {
        return request.httpRequest().method() == SdkHttpMethod.PUT
                ? withBody(request, InputStream.nullInputStream())
                : request;
    }

    private static HttpExecuteRequest withBody(HttpExecuteRequest original, InputStream body) {
        return HttpExecuteRequest.builder()
                .request(original.httpRequest())
                .metricCollector(original.metricCollector().orElse(null))
                .contentStreamProvider(() -> body)
                .build();
    }

    @Override
    public String clientName() {
        return client.clientName();
    }

    @Override
    public void close() {
        threads.shutdown();
        client.close();
    }

    private final class Upload implements ExecutableHttpRequest {
        private final ExecutableHttpRequest request;
        private final AtomicLong reads = new AtomicLong();
        private boolean isAbandoned;

        Upload(HttpExecuteRequest original, ContentStreamProvider body) {
            request = client.prepareRequest(withBody(original, new Body(body.newStream())));
        }

        @Override
        public HttpExecuteResponse call() throws IOException {
            Future<HttpExecuteResponse> response = threads.submit(request);
            while (true) {
                long before = reads.get();
                try {
                    return response.get(timeout.toMillis(), TimeUnit.MILLISECONDS);
                } catch (TimeoutException e) {
                    if (reads.get() == before) {
                        abort();
                        throw new SocketTimeoutException("Write timed out");
                    }
                } catch (InterruptedException e) {
                    abort();
                    Thread.currentThread().interrupt();
                    throw new InterruptedIOException("the upload was interrupted");
                } catch (ExecutionException e) {
                    if (e.getCause() instanceof RuntimeException failure) {
                        throw failure;
                    }
                    if (e.getCause() instanceof Error failure) {
                        throw failure;
                    }
                    throw e.getCause() instanceof IOException failure ? failure : new IOException(e.getCause());
                }
            }
        }

        /** Waits for a read that is under way, because the caller closes the body next. */
        @Override
        public synchronized void abort() {
            isAbandoned = true;
            threads.execute(request::abort);
        }

        private final class Body extends FilterInputStream {
            Body(InputStream in) {
                super(in);
            }

            @Override
            public int read() throws IOException {
                byte[] one = new byte[1];
                return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
            }

            @Override
            public int read(byte[] bytes, int offset, int length) throws IOException {
                synchronized (Upload.this) {
                    if (isAbandoned) {
                        throw new IOException("the upload was abandoned");
                    }
                    reads.incrementAndGet();
                    return super.read(bytes, offset, length);
                }
            }
        }
    }
}
