package io.millrace.kafka.protocol;

import io.millrace.common.metadata.MetadataImage;
import io.millrace.kafka.api.Backend;
import io.millrace.kafka.api.Handlers;
import java.util.EnumMap;
import java.util.Map;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ApiVersionsResponseData.ApiVersion;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiVersionsRequest;

/** The requests and versions that a port serves: those with a handler, and those that a connection handles itself. */
public final class ApiVersions {

    private static final int MAX_API_VERSIONS = 5;
    private static final int FEATURES_VERSION = 3;

    /** Clients keep the features of the highest epoch that they have seen, so it must rise when the features change. */
    private static final long FEATURES_EPOCH = 8;

    private static final String TRANSACTION_FEATURE = "transaction.version";
    private static final short TRANSACTION_VERSION = 2;
    private static final String SHARE_FEATURE = "share.version";

    /** Share groups with dead-letter topics. */
    private static final short SHARE_VERSION = 2;

    private final Map<ApiKeys, Range> ranges = new EnumMap<>(ApiKeys.class);

    private record Range(int min, int max) {}

    public ApiVersions(Handlers handlers) {
        handlers.all().forEach(entry -> ranges.put(entry.key(), new Range(entry.minVersion(), entry.maxVersion())));
        ranges.put(ApiKeys.API_VERSIONS, new Range(0, MAX_API_VERSIONS));
        ranges.put(ApiKeys.SASL_HANDSHAKE, new Range(0, 1));
        ranges.put(ApiKeys.SASL_AUTHENTICATE, new Range(0, 2));
    }

    public boolean supports(ApiKeys key, short version) {
        Range range = ranges.get(key);
        return range != null && version >= range.min() && version <= range.max();
    }

    /** Answers an ApiVersions request. A client whose version is too new learns which one to use. */
    public ApiVersionsResponseData respond(Request request, Backend backend) {
        ApiVersionsResponseData response = new ApiVersionsResponseData();
        if (request.body().isEmpty()) {
            response.apiKeys().add(version(ApiKeys.API_VERSIONS, new Range(0, MAX_API_VERSIONS)));
            return response.setErrorCode(Errors.UNSUPPORTED_VERSION.code());
        }
        if (!((ApiVersionsRequest) request.body().get()).isValid()) {
            return response.setErrorCode(Errors.INVALID_REQUEST.code());
        }
        if (isMisrouted((ApiVersionsRequestData) request.data(), backend)) {
            return response.setErrorCode(Errors.REBOOTSTRAP_REQUIRED.code());
        }
        if (request.version() >= FEATURES_VERSION
                && backend.image().get().cluster().isLoaded()) {
            response.setFinalizedFeaturesEpoch(FEATURES_EPOCH);
            // This tells producers to take a new epoch for each transaction (KIP-890).
            addFeature(response, request.version(), TRANSACTION_FEATURE, TRANSACTION_VERSION);
            addFeature(response, request.version(), SHARE_FEATURE, SHARE_VERSION);
        }
        return response.setApiKeys(offered());
    }

    private static void addFeature(ApiVersionsResponseData response, short version, String name, short level) {
        // Older clients reject a supported range that starts at 0.
        if (version > FEATURES_VERSION) {
            response.supportedFeatures()
                    .add(new ApiVersionsResponseData.SupportedFeatureKey()
                            .setName(name)
                            .setMaxVersion(level));
        }
        response.finalizedFeatures()
                .add(new ApiVersionsResponseData.FinalizedFeatureKey()
                        .setName(name)
                        .setMinVersionLevel(level)
                        .setMaxVersionLevel(level));
    }

    /** Returns the requests and versions that clients are told about. */
    public ApiVersionsResponseData.ApiVersionCollection offered() {
        var offered = new ApiVersionsResponseData.ApiVersionCollection();
        ranges.forEach((key, range) -> offered.add(version(key, range)));
        return offered;
    }

    /** Returns whether the client expects another cluster or broker at this address, as after a restore. */
    private static boolean isMisrouted(ApiVersionsRequestData request, Backend backend) {
        MetadataImage image = backend.image().get();
        int self = image.node(backend.self()).map(node -> node.broker().id()).orElse(0);
        return request.clusterId() != null
                && self != 0
                && (request.nodeId() != self
                        || !request.clusterId().equals(image.cluster().clusterId()));
    }

    /** Like Kafka, this lists Produce from version 0, because librdkafka otherwise does not compress. */
    private static ApiVersion version(ApiKeys key, Range range) {
        return new ApiVersion()
                .setApiKey(key.id)
                .setMinVersion((short) (key == ApiKeys.PRODUCE ? 0 : range.min()))
                .setMaxVersion((short) range.max());
    }
}
