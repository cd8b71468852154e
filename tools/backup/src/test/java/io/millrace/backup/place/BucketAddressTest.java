package io.millrace.backup.place;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.cli.terminal.CommandFailure;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class BucketAddressTest {

    @ParameterizedTest
    @ValueSource(strings = {"s3://backups", "s3://backups/"})
    void aBucketAlone(String text) {
        BucketAddress address = BucketAddress.parse(text);
        assertThat(address.key("one/manifest.json")).isEqualTo("one/manifest.json");
        assertThat(address).hasToString("s3://backups");
    }

    @ParameterizedTest
    @ValueSource(strings = {"s3://backups/prod/eu", "s3://backups//prod/eu//"})
    void aBucketWithAPrefix(String text) {
        BucketAddress address = BucketAddress.parse(text);
        assertThat(address.key("one/manifest.json")).isEqualTo("prod/eu/one/manifest.json");
        assertThat(address.locate("one")).isEqualTo("s3://backups/prod/eu/one");
        assertThat(address).hasToString("s3://backups/prod/eu");
    }

    @ParameterizedTest
    @ValueSource(strings = {"s3://", "s3:///prod", "s3://Backups", "s3://a/prod", "s3://under_score/prod"})
    void whatIsNoBucketIsRefused(String text) {
        assertThatThrownBy(() -> BucketAddress.parse(text))
                .isInstanceOf(CommandFailure.class)
                .hasMessageContaining("'" + text + "' is not s3://BUCKET/PREFIX");
    }

    @Test
    void aContainerKeepsItsOptionsAtTheEnd() {
        BucketAddress address = BucketAddress.parse("azure://shop/backups/prod/?endpoint=https://host/shop");
        assertThat(address.key("one")).isEqualTo("prod/one");
        assertThat(address.locate("one")).isEqualTo("azure://shop/backups/prod/one?endpoint=https://host/shop");
        assertThat(address.account().orElseThrow().endpoint()).hasToString("https://host/shop");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "gs://backups/prod",
                "https://shop.blob.core.windows.net/backups?sig=secret",
                "azure://shop?sig=secret",
                "azure://shop/backups?sig=secret",
                "azure://backups@shop/prod"
            })
    void otherAddressesDoNotBecomeDirectories(String text) {
        assertThatThrownBy(() -> new PlaceOptions().open(text))
                .isInstanceOf(CommandFailure.class)
                .hasMessageContaining("azure://")
                .hasMessageNotContaining("secret");
    }

    @Test
    void otherPlacesAreDirectories() {
        assertThat(new PlaceOptions().open("/backups/prod").locate("")).isEqualTo("/backups/prod");
    }

    @Test
    void aTimeMayStandAnywhereAmongTheOptions() {
        assertThat(BucketAddress.parse("s3://backups/prod/?as-of=2026-07-01T14:00:00+02:00")
                        .locate("one"))
                .isEqualTo("s3://backups/prod/one?as-of=2026-07-01T12:00:00Z");
        assertThat(BucketAddress.parse("azure://account/backups?as-of=2026-07-01T12:00:00Z&credential=key"))
                .hasToString("azure://account/backups?credential=key&as-of=2026-07-01T12:00:00Z");
        assertThatThrownBy(() -> BucketAddress.parse("s3://backups?as-of=yesterday"))
                .hasMessageContaining("'yesterday'");
        assertThatThrownBy(() -> new PlaceOptions().open("/backups?as-of=2026-07-01T12:00:00Z"))
                .hasMessageContaining("keeps no versions");
    }
}
