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

    private static RestSource withRuleSet(String ruleSet) {
        String version = "{\"id\": 7, \"schema\": \"\\\"int\\\"\", \"ruleSet\": " + ruleSet + "}";
        return new RestSource(new RestRegistry(
                URI.create("http://127.0.0.1"), "", "", (url, headers) -> new RestRegistry.Response(200, version)));
    }
}
