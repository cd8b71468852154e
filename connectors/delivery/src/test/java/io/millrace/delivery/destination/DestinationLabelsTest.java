package io.millrace.delivery.destination;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.TextFormat;
import io.millrace.common.delivery.DestinationRules;
import io.millrace.common.delivery.Destinations;
import io.millrace.proto.api.v1.DeliverySpec;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What the console shows of each kind of destination. */
class DestinationLabelsTest {

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            object { bucket: 'archive' }|Bucket|archive
            http { url: 'https://h/token' }|HTTP endpoint|https://h/***
            http { url: 'https://h' index {} }|Search index|https://h
            http { url: 'https://h' splunk {} }|Splunk|https://h
            http { url: 'https://h' splunk { acks_optional: true } }|Splunk, acknowledgments optional|https://h
            http { url: 'postgresql://h/shop' postgres {} }|PostgreSQL|postgresql://h/***
            http { url: 'redshift://h/shop' redshift {} }|Redshift|redshift://h/***
            http { iceberg { name: 'shop.orders' } }|Iceberg table|shop.orders
            http { url: 'https://h/token' iceberg { name: 'shop.orders' } }|Iceberg table|shop.orders in https://h/***
            """)
    void aDestinationDescribesItselfWithoutSecrets(String fields, String label, String address) throws Exception {
        DeliverySpec spec = TextFormat.parse(fields, DeliverySpec.class);
        DestinationRules destination = Destinations.find(spec).orElseThrow();
        assertThat(destination.label(spec)).isEqualTo(label);
        assertThat(destination.address(spec)).isEqualTo(address);
    }
}
