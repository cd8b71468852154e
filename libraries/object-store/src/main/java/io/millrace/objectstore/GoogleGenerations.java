package io.millrace.objectstore;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import software.amazon.awssdk.core.interceptor.Context;
import software.amazon.awssdk.core.interceptor.ExecutionAttributes;
import software.amazon.awssdk.core.interceptor.ExecutionInterceptor;
import software.amazon.awssdk.http.SdkHttpRequest;
import software.amazon.awssdk.services.s3.model.ListObjectVersionsRequest;

/**
 * Translates between the versions of S3 and the generations of Google Cloud Storage, whose XML API has other names for them. The form of
 * a listing shows which store has sent it, whatever its address. A generation gets a prefix, by which later requests are recognized.
 * Google does not document {@code versionId}, and a deletion that ignored it would remove the current object. Thread-safe.
 */
final class GoogleGenerations implements ExecutionInterceptor {
    private static final String PREFIX = "google-generation:";

    @Override
    public Optional<InputStream> modifyHttpResponseContent(
            Context.ModifyHttpResponse context, ExecutionAttributes attributes) {
        return context.request() instanceof ListObjectVersionsRequest
                ? context.responseBody().map(GoogleGenerations::translated)
                : context.responseBody();
    }

    /** A key cannot be mistaken for a tag, because its angle brackets are escaped. */
    private static InputStream translated(InputStream body) {
        try (body) {
            String listing = new String(body.readAllBytes(), StandardCharsets.UTF_8);
            if (listing.contains("<Contents>")) {
                // The SDK would skip these entries, and report a bucket without versions.
                listing = listing.replaceAll("<(/?)Contents>", "<$1Version>");
            }
            if (!listing.contains("<VersionId>")) {
                listing = listing.replaceAll(
                                "<Generation>(\\d+)</Generation>", "<VersionId>" + PREFIX + "$1</VersionId>")
                        .replaceAll(
                                "<NextGenerationMarker>(\\d+)</NextGenerationMarker>",
                                "<NextVersionIdMarker>" + PREFIX + "$1</NextVersionIdMarker>")
                        .replaceAll("<(/?)NextMarker>", "<$1NextKeyMarker>");
            }
            return new ByteArrayInputStream(listing.getBytes(StandardCharsets.UTF_8));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public SdkHttpRequest modifyHttpRequest(Context.ModifyHttpRequest context, ExecutionAttributes attributes) {
        SdkHttpRequest request = context.httpRequest();
        Optional<String> object = generation(request, "versionId");
        if (object.isPresent()) {
            return request.copy(
                    it -> it.removeQueryParameter("versionId").putRawQueryParameter("generation", object.get()));
        }
        return generation(request, "version-id-marker")
                .map(marker -> request.copy(it -> it.removeQueryParameter("version-id-marker")
                        .removeQueryParameter("key-marker")
                        .putRawQueryParameter("generation-marker", marker)
                        .putRawQueryParameter("marker", request.firstMatchingRawQueryParameters("key-marker"))))
                .orElse(request);
    }

    private static Optional<String> generation(SdkHttpRequest request, String parameter) {
        return request.firstMatchingRawQueryParameter(parameter)
                .filter(version -> version.startsWith(PREFIX))
                .map(version -> version.substring(PREFIX.length()));
    }
}
