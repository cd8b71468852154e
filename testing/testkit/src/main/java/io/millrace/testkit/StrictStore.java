package io.millrace.testkit;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.millrace.testkit.StrictBucket.Item;
import io.millrace.testkit.StrictCall.Rejection;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * An object store on loopback and in memory that follows one vendor's documented rules, which emulators relax: versions, locks, required
 * headers, archives and short pages. It can also fail, deny or hold requests. Its clock stands still until a test advances it. It
 * does not check signatures, and sets dummy credentials for S3 as system properties while it is open. Thread-safe.
 */
public final class StrictStore implements AutoCloseable {
    /** The dummy credentials, and the switch that keeps the AWS SDK from asking for a machine's role. */
    public static final Map<String, String> PROPERTIES = Map.of(
            "aws.accessKeyId", "strict-id", "aws.secretAccessKey", "strict-secret", "aws.disableEc2Metadata", "true");

    private static final String ACCOUNT = "devstoreaccount1";

    /** Every vendor may return fewer entries than were asked for. */
    private static final int PAGE_ENTRIES = 7;

    /** Whose rules apply. */
    public enum Vendor {
        AMAZON,
        GOOGLE,
        AZURE
    }

    private final Vendor vendor;
    private final Path keyFile;
    private final HttpServer server;
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final Map<String, StrictBucket> buckets = new HashMap<>();
    private final Map<String, Optional<String>> formerProperties = new HashMap<>();
    private final StrictS3 s3;
    private final StrictAzure azure;
    private final List<String> requests = new CopyOnWriteArrayList<>();
    private final AtomicLong receivedBytes = new AtomicLong();
    private final AtomicLong sentBytes = new AtomicLong();
    private final AtomicReference<Loss> loss = new AtomicReference<>(new Loss(line -> false, false));
    private volatile CompletableFuture<Boolean> released = new CompletableFuture<>();
    private volatile Instant now = Instant.parse("2040-01-01T00:00:00Z");
    private volatile Predicate<String> busy = line -> false;
    private volatile Predicate<String> denied = line -> false;
    private volatile String archived = "";
    private volatile String held = "";
    private volatile boolean isHolding;
    private volatile boolean copiesKeepLocks;

    /** Starts one with some empty buckets. The key of Azure's account is written to a directory. */
    public StrictStore(Vendor vendor, Path directory, String... names) throws IOException {
        this.vendor = vendor;
        s3 = new StrictS3(this, vendor == Vendor.GOOGLE);
        azure = new StrictAzure(this);
        keyFile = Files.writeString(directory.toAbsolutePath().resolve("strict.key"), "a2V5");
        List.of(names).forEach(name -> buckets.put(name, new StrictBucket()));
        PROPERTIES.forEach(
                (name, value) -> formerProperties.put(name, Optional.ofNullable(System.setProperty(name, value))));
        // Otherwise, each response with a body waits for a delayed acknowledgment.
        System.setProperty("sun.net.httpserver.nodelay", "true");
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", this::handle);
        server.setExecutor(threads);
        server.start();
    }

    public String url() {
        return "http://127.0.0.1:" + server.getAddress().getPort();
    }

    /** Returns a bucket as {@code tier.place} and {@code delivery.places} name it. */
    public String place(String bucket) {
        return bucket + "=" + (vendor == Vendor.AZURE ? "azure:" + ACCOUNT + azureOptions() : url());
    }

    /** Returns a bucket and a prefix as the backup commands name them, which also need the {@link #options}. */
    public String address(String path) {
        return vendor == Vendor.AZURE ? "azure://" + ACCOUNT + "/" + path + azureOptions() : "s3://" + path;
    }

    public List<String> options() {
        return List.of("--s3-endpoint", url(), "--s3-region", "us-east-1");
    }

    private String azureOptions() {
        return "?endpoint=" + url() + "/" + ACCOUNT + "&key-file=" + keyFile;
    }

    public synchronized void keepVersions(String bucket) {
        bucket(bucket).hasVersioning = true;
    }

    /** Locks the objects that are written from now on. In Amazon S3, that turns versioning on. */
    public synchronized void retain(String bucket, Duration period) {
        bucket(bucket).retention = period;
        bucket(bucket).hasVersioning |= vendor == Vendor.AMAZON;
    }

    /** Sets the mode of Object Lock for the objects that are written from now on: COMPLIANCE, as at first, or GOVERNANCE. */
    public synchronized void lockIn(String bucket, String mode) {
        bucket(bucket).lockMode = mode;
    }

    /** Gives a copy the lock of its source, as SeaweedFS does. */
    public void letCopiesKeepLocks() {
        copiesKeepLocks = true;
    }

    public Instant now() {
        return now;
    }

    public synchronized void advance(Duration time) {
        now = now.plus(time);
    }

    /** Responds with status 503 to the requests whose lines match. A line has the method, the path, the query and a final space. */
    public void beBusy(Predicate<String> lines) {
        busy = lines;
    }

    /** Carries out the next request whose line matches, but closes its connection before the response, or in the middle of its body. */
    public void loseResponse(Predicate<String> lines, boolean inBody) {
        loss.set(new Loss(lines, inBody));
    }

    /** Aborts all multipart uploads, as a lifecycle rule does. */
    public synchronized void forgetUploads() {
        s3.forgetUploads();
    }

    public boolean hasLostResponse() {
        return Loss.HAPPENED.equals(loss.get());
    }

    private record Loss(Predicate<String> lines, boolean inBody) {
        static final Loss HAPPENED = new Loss(line -> false, false);
    }

    /** Denies the requests whose lines match. */
    public void deny(Predicate<String> lines) {
        denied = lines;
    }

    /** Archives the objects whose keys contain a text, or none if that is empty. */
    public void archive(String part) {
        archived = part;
    }

    /** Makes the writes whose lines contain a text wait until {@link #release}. */
    public void hold(String part) {
        released = new CompletableFuture<>();
        held = part;
    }

    public boolean isHolding() {
        return isHolding;
    }

    public void release() {
        held = "";
        isHolding = false;
        released.complete(true);
    }

    /** Returns the lines of the requests that have a method and contain a text. */
    public List<String> requests(String method, String part) {
        return requests.stream()
                .filter(request -> request.startsWith(method + " ") && request.contains(part))
                .toList();
    }

    public void forgetRequests() {
        requests.clear();
    }

    /** Returns the bytes in the bodies of all requests. */
    public long receivedBytes() {
        return receivedBytes.get();
    }

    /** Returns the bytes in the bodies of all responses. */
    public long sentBytes() {
        return sentBytes.get();
    }

    /** Returns the end of the retention period of a current object. */
    public synchronized Instant lockOf(String bucket, String key) {
        return bucket(bucket).find(key, "").orElseThrow().lockedUntil;
    }

    /** Returns the mode of Object Lock of a current object. */
    public synchronized String lockModeOf(String bucket, String key) {
        return bucket(bucket).find(key, "").orElseThrow().lockMode;
    }

    /** Returns the key of each version and delete marker. */
    public synchronized List<String> allVersions(String bucket) {
        return bucket(bucket).below("").stream().map(item -> item.key).toList();
    }

    /** Returns the key of each version that contains a text. */
    public synchronized List<String> versionsWith(String bucket, String text) {
        return bucket(bucket).below("").stream()
                .filter(item -> new String(item.bytes, StandardCharsets.ISO_8859_1).contains(text))
                .map(item -> item.key)
                .toList();
    }

    private StrictBucket bucket(String name) {
        StrictBucket bucket = buckets.get(name);
        if (bucket == null) {
            throw new Rejection(
                    404, vendor == Vendor.AZURE ? "ContainerNotFound" : "NoSuchBucket", "There is no " + name);
        }
        return bucket;
    }

    boolean isArchived(String key) {
        return !archived.isEmpty() && key.contains(archived);
    }

    boolean copiesKeepLocks() {
        return copiesKeepLocks;
    }

    int pageSize(String asked) {
        return asked.isEmpty() ? PAGE_ENTRIES : Math.min(PAGE_ENTRIES, Integer.parseInt(asked));
    }

    /** Returns the XML of the objects and folders that a call asks for, by their names. */
    static NavigableMap<String, String> listing(
            StrictCall call, StrictBucket bucket, Function<Item, String> object, Function<String, String> folder) {
        NavigableMap<String, String> entries = new TreeMap<>();
        String prefix = call.parameter("prefix");
        for (Item item : bucket.below(prefix)) {
            int slash = call.parameter("delimiter").isEmpty() ? -1 : item.key.indexOf('/', prefix.length());
            if (item.isVisible()) {
                String name = slash < 0 ? item.key : item.key.substring(0, slash + 1);
                entries.put(name, slash < 0 ? object.apply(item) : folder.apply(name));
            }
        }
        return entries;
    }

    private void handle(HttpExchange exchange) throws IOException {
        try (exchange) {
            StrictCall call = new StrictCall(exchange, vendor == Vendor.AZURE ? "/" + ACCOUNT + "/" : "/");
            requests.add(call.line);
            receivedBytes.addAndGet(call.body.length);
            String part = held;
            if (call.method.equals("PUT") && !part.isEmpty() && call.line.contains(part)) {
                isHolding = true;
                var unused = released.join();
            }
            try {
                serve(call);
            } catch (Rejection e) {
                call.set("x-ms-error-code", e.code);
                call.respond(
                        e.status,
                        "<Error>" + StrictCall.tag("Code", e.code)
                                + StrictCall.tag("Message", String.valueOf(e.getMessage())) + "</Error>");
            }
            Loss planned = Objects.requireNonNull(loss.get());
            if (!planned.lines().test(call.line) || !loss.compareAndSet(planned, Loss.HAPPENED)) {
                sentBytes.addAndGet(call.send());
            } else if (planned.inBody()) {
                call.sendHalf();
            }
        }
    }

    private synchronized void serve(StrictCall call) {
        if (busy.test(call.line)) {
            throw new Rejection(503, vendor == Vendor.AZURE ? "ServerBusy" : "ServiceUnavailable", "Try again.");
        }
        if (denied.test(call.line) || call.header("Authorization").isEmpty()) {
            throw new Rejection(
                    403, vendor == Vendor.AZURE ? "AuthorizationPermissionMismatch" : "AccessDenied", "Access Denied");
        }
        if (vendor == Vendor.AZURE) {
            azure.serve(call, bucket(call.bucket));
        } else {
            s3.serve(call, bucket(call.bucket));
        }
    }

    @Override
    public void close() {
        release();
        server.stop(0);
        threads.shutdown();
        formerProperties.forEach((name, value) ->
                value.ifPresentOrElse(former -> System.setProperty(name, former), () -> System.clearProperty(name)));
    }
}
