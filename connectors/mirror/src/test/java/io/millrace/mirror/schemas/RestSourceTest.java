package io.millrace.mirror.schemas;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.formats.registry.RestRegistry;
import java.net.URI;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RestSourceTest {

    @ParameterizedTest
    @ValueSource(strings = {"domainRules", "migrationRules", "encodingRules"})
    void aSchemaIsNotCopiedWithoutItsRules(String kind) {
        RestSource source = withRuleSet("{\"" + kind + "\": [{\"name\": \"hide\", \"type\": \"ENCRYPT\"}]}");

        assertThatThrownBy(() -> source.schema("orders-value", 3)).hasMessageContaining("Version 3 has rules");
    }

    @ParameterizedTest
    @ValueSource(strings = {"null", "{}", "{\"domainRules\": [], \"migrationRules\": null}"})
    void anEmptyRuleSetIsNone(String ruleSet) {
        assertThat(withRuleSet(ruleSet).schema("orders-value", 3).getText()).isEqualTo("\"int\"");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{\"properties\": {\"major\": \"2\"}}",
                "{\"tags\": {\"ssn\": [\"PII\"]}}",
                "{\"sensitive\": [\"a\"]}"
            })
    void aSchemaLosesItsMetadataOnlyOnRequest(String metadata) {
        assertThatThrownBy(() -> with("metadata", metadata, false).schema("orders-value", 3))
                .hasMessageContainingAll("Version 3 has metadata", "--skip-schema-metadata");
        assertThat(with("metadata", metadata, true).schema("orders-value", 3).getText())
                .isEqualTo("\"int\"");
    }

    @ParameterizedTest
    @ValueSource(strings = {"null", "{}", "{\"properties\": {}, \"tags\": null}"})
    void emptyMetadataIsNone(String metadata) {
        assertThat(with("metadata", metadata, false).schema("orders-value", 3).getText())
                .isEqualTo("\"int\"");
    }

    private static RestSource withRuleSet(String ruleSet) {
        return with("ruleSet", ruleSet, true);
    }

    private static RestSource with(String field, String value, boolean skipsMetadata) {
        String version = "{\"id\": 7, \"schema\": \"\\\"int\\\"\", \"" + field + "\": " + value + "}";
        return new RestSource(
                new RestRegistry(
                        URI.create("http://127.0.0.1"),
                        "",
                        "",
                        (url, headers) -> new RestRegistry.Response(200, version)),
                skipsMetadata);
    }
}
