package io.millrace.delivery.destination.search;

import static io.millrace.common.delivery.FieldChecks.invalid;
import static io.millrace.common.delivery.FieldChecks.matching;

import io.millrace.common.delivery.EndpointChecks;
import io.millrace.common.delivery.FirehosePrefix;
import io.millrace.delivery.destination.Destination;
import io.millrace.delivery.destination.Route;
import io.millrace.delivery.destination.Routes;
import io.millrace.delivery.destination.search.SearchIndex.Rotation;
import io.millrace.proto.api.v1.Delivery;
import io.millrace.proto.api.v1.DeliverySpec;
import io.millrace.proto.api.v1.HttpDestination;
import io.millrace.proto.api.v1.IndexRotation;
import io.millrace.proto.api.v1.RecordFormat;
import java.util.regex.Pattern;

/** An index of OpenSearch or Elasticsearch, in which each record becomes a document. */
public final class SearchDestination implements Destination {

    private static final int MAX_SIZE_MIB = 100;

    /** OpenSearch documentation, "Create index", "Index naming restrictions"; the length is Amazon Data Firehose's. */
    private static final Pattern INDEX = Pattern.compile("(?![-_+.])[^\\p{Lu}\\s\\\\/*?\"<>|,#:]{1,80}");

    private static final Pattern TYPE = Pattern.compile(".{0,100}");

    /** A colon ends the name in the header that has it (RFC 7617). */
    private static final Pattern USER = Pattern.compile("[^:\\p{Cntrl}]{0,256}");

    @Override
    public String description() {
        return "a search index";
    }

    @Override
    public boolean handles(DeliverySpec spec) {
        return spec.getHttp().hasIndex();
    }

    @Override
    public DeliverySpec checked(String name, DeliverySpec spec) {
        EndpointChecks.requireFormat(spec, RecordFormat.FORMAT_JSON, description());
        EndpointChecks.requireWebUrl(
                spec.getHttp(), false, "the URL of a cluster, like https://search.example.com:9200,");
        HttpDestination.Builder http = EndpointChecks.checked(name, spec.getHttp(), MAX_SIZE_MIB).toBuilder()
                .setIndex(checkedIndex(spec.getHttp().getIndex()));
        return spec.toBuilder().setHttp(http).build();
    }

    private static io.millrace.proto.api.v1.SearchIndex checkedIndex(io.millrace.proto.api.v1.SearchIndex index) {
        if (!INDEX.matcher(index.getName()).matches()) {
            throw invalid(
                    "http.index.name",
                    index.getName(),
                    "be 1 to 80 characters that are valid in an index name:"
                            + " lowercase letters, digits, '-', '_', '.' and"
                            + " others, but no spaces, none of \\ / * ? \" < > | , # : and none of - _ + . at the beginning");
        }
        if (index.getRotation() == IndexRotation.UNRECOGNIZED) {
            throw invalid("http.index.rotation", index.getRotationValue(), "be a value that this version supports");
        }
        matching(TYPE, "http.index.type", index.getType());
        matching(USER, "http.index.user", index.getUser());
        return index.getRotation() == IndexRotation.INDEX_ROTATION_UNSPECIFIED
                ? index.toBuilder()
                        .setRotation(IndexRotation.INDEX_ROTATION_DAY)
                        .build()
                : index;
    }

    @Override
    public Route route(Delivery delivery, String arn, String accessKey) {
        HttpDestination http = delivery.getSpec().getHttp();
        return Routes.remote(
                delivery,
                SearchRecipient.of(
                        http.getUrl(), http.getIndex().getUser(), accessKey, http.getGzip(), index(http.getIndex())),
                FirehosePrefix.SEARCH_FAILED);
    }

    private static SearchIndex index(io.millrace.proto.api.v1.SearchIndex index) {
        return new SearchIndex(
                index.getName(),
                switch (index.getRotation()) {
                    case INDEX_ROTATION_NONE -> Rotation.NONE;
                    case INDEX_ROTATION_HOUR -> Rotation.HOUR;
                    case INDEX_ROTATION_DAY, INDEX_ROTATION_UNSPECIFIED -> Rotation.DAY;
                    case INDEX_ROTATION_WEEK -> Rotation.WEEK;
                    case INDEX_ROTATION_MONTH -> Rotation.MONTH;
                    case UNRECOGNIZED ->
                        throw new IllegalArgumentException(
                                "this server's version does not support the index rotation; upgrade the server");
                },
                index.getType(),
                !index.getWithoutIds());
    }
}
