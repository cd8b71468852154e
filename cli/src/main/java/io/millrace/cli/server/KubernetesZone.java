package io.millrace.cli.server;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.millrace.common.env.SystemEnvironment;
import io.millrace.common.file.TextFile;
import io.millrace.common.net.HttpCalls;
import io.millrace.common.tls.TlsFiles;
import java.io.IOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.Optional;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;

/**
 * The init container that writes {@code node.zone} from a label of the pod's machine, which Kubernetes before 1.35 does not pass to
 * pods. The manifests in {@code deploy/k8s} name this class. It tries once, because Kubernetes restarts a failed init container.
 */
public final class KubernetesZone {

    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final int OK = 200;

    private KubernetesZone() {}

    /** Takes the machine's name, the label, a directory with {@code token} and {@code ca.crt}, and the settings file to write. */
    public static void main(String[] args) throws InterruptedException {
        String host = System.getenv("KUBERNETES_SERVICE_HOST");
        String port = System.getenv("KUBERNETES_SERVICE_PORT");
        if (args.length != 4 || host == null || port == null) {
            System.err.println("usage, in a Kubernetes pod: KubernetesZone MACHINE LABEL CREDENTIALS-DIRECTORY FILE");
            System.exit(2);
            return;
        }
        try {
            URI machine = new URI("https", null, host, Integer.parseInt(port), "/api/v1/nodes/" + args[0], null, null);
            String zone = label(machine, args[1], Path.of(args[2]));
            // A label value cannot contain a quote.
            Files.writeString(Path.of(args[3]), "node.zone: '" + zone + "'\n");
        } catch (IOException | GeneralSecurityException | URISyntaxException e) {
            System.err.println("millrace: cannot find the zone of the machine " + args[0] + " at " + host + ":" + port
                    + ": " + (e.getMessage() == null ? e : e.getMessage()));
            System.exit(1);
        }
    }

    private static String label(URI machine, String label, Path credentials)
            throws IOException, GeneralSecurityException, InterruptedException {
        HttpClient client = HttpCalls.client(TIMEOUT)
                .sslContext(trusting(credentials.resolve("ca.crt")))
                .build();
        HttpRequest request = HttpRequest.newBuilder(machine)
                .header(
                        "Authorization",
                        "Bearer " + TextFile.read(credentials.resolve("token")).strip())
                .build();
        HttpResponse<String> response = HttpCalls.send(client, request, HttpResponse.BodyHandlers.ofString(), TIMEOUT);
        if (response.statusCode() != OK) {
            throw new IOException("the Kubernetes API responded with status " + response.statusCode()
                    + "; the pod's service account needs the permission to get nodes: " + response.body());
        }
        String value = new ObjectMapper()
                .readTree(response.body())
                .path("metadata")
                .path("labels")
                .path(label)
                .asText();
        if (value.isEmpty()) {
            throw new IOException("it has no label " + label + "; add one with kubectl label node");
        }
        return value;
    }

    private static SSLContext trusting(Path authorities) throws IOException, GeneralSecurityException {
        try (SystemEnvironment environment = new SystemEnvironment()) {
            TlsFiles files = new TlsFiles(
                    new TlsFiles.Paths(Optional.empty(), Optional.empty(), Optional.of(authorities)),
                    environment.time());
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(null, new TrustManager[] {files.trust().orElseThrow()}, null);
            return context;
        }
    }
}
