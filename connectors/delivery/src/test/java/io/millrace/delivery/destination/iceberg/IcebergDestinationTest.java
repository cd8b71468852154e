package io.millrace.delivery.destination.iceberg;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.TextFormat;
import io.millrace.common.auth.SealingKeys;
import io.millrace.common.delivery.EndpointKeys;
import io.millrace.proto.api.v1.DeliverySpec;
import io.millrace.proto.api.v1.RecordFormat;
import io.millrace.testkit.SimulatedEnvironment;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class IcebergDestinationTest {

    private static DeliverySpec checked(String fields) throws TextFormat.ParseException {
        DeliverySpec.Builder spec = DeliverySpec.newBuilder().setFormat(RecordFormat.FORMAT_JSON);
        spec.getHttpBuilder().getIcebergBuilder().setName("shop.orders");
        spec.getHttpBuilder().getFailedBuilder().setBucket("failed").getNamesBuilder();
        spec.mergeFrom(TextFormat.parse(fields, DeliverySpec.class));
        return new IcebergDestination().checked("d", spec.build());
    }

    @Test
    void aTableHasADefaultSize() throws Exception {
        assertThat(checked("").getHttp().getSizeMib()).isEqualTo(64);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            http { iceberg { name: 'orders' } }|be NAMESPACE.TABLE
            http { iceberg { name: 'a/../b.orders' } }|be NAMESPACE.TABLE
            http { iceberg { partition_by: 'bucket(id, 16)' } }|bucket(N, COLUMN)
            http { iceberg { partition_by: ['none', 'id'] } }|be none, or at most
            http { iceberg { location: 'gs://lake/orders' } }|be like s3://BUCKET/PATH
            http { iceberg { compression: COMPRESSION_ZIP } }|be NONE, GZIP, ZSTD or SNAPPY
            http { access_key: 'token' }|be the URL of the catalog
            http { url: 'thrift://hive:9083' }|be a URL like https://catalog.example.com
            http { url: 'postgresql://db/lake' }|be the user
            http { url: 'postgresql://db/lake?socketFactory=x' iceberg { user: 'u' } }|be a URL like
            http { url: 'https://c' iceberg { oauth_scope: 'all' } }|with a client ID as the user
            http { url: 'https://c' iceberg { user: 'u' oauth_url: 'https://u:p@login/token' } }|without a user or a query
            http { all_records: true }|use a second delivery
            processors { step: CALL_FUNCTION }|Lambda or MetadataExtraction
            """)
    void whatIsNotSupportedIsNamed(String fields, String message) {
        assertThatThrownBy(() -> checked(fields)).hasMessageContaining(message);
    }

    @Test
    void aStoredSecretIsNotSentToAnotherTokenEndpoint() throws Exception {
        EndpointKeys keys =
                new EndpointKeys(() -> SealingKeys.of(List.of("key")), new SimulatedEnvironment(1).random("keys"));
        String fields = "http { url: 'https://c' access_key: '%s' iceberg { user: 'u' oauth_url: '%s' } }";
        DeliverySpec stored =
                keys.sealed("d", checked(fields.formatted("secret", "")), DeliverySpec.getDefaultInstance());
        assertThat(keys.sealed("d", checked(fields.formatted("***", "")), stored))
                .isEqualTo(stored);
        DeliverySpec moved = checked(fields.formatted("***", "https://other.example/token"));
        assertThatThrownBy(() -> keys.sealed("d", moved, stored)).hasMessageContaining("specify the access key again");
    }
}
