package io.millrace.common.registry;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.registry.GlueNames.Name;
import io.millrace.proto.api.v1.CompatibilityLevel;
import java.util.List;
import org.junit.jupiter.api.Test;

class GlueNamesTest {

    @Test
    void onlyOtherRegistriesArePartOfTheSubject() {
        assertThat(GlueNames.subject("default-registry", "orders")).isEqualTo("orders");
        assertThat(GlueNames.subject("", "orders")).isEqualTo("orders");
        assertThat(GlueNames.subject("shop", "orders")).isEqualTo("shop/orders");
        assertThat(GlueNames.name("shop/orders")).isEqualTo(new Name("shop", "orders"));
        assertThat(GlueNames.name("orders")).isEqualTo(new Name("default-registry", "orders"));
    }

    @Test
    void theNamesOfASubjectNeverLeadToAnother() {
        for (String subject : List.of("a", "a/b", "a/b/c.proto", "/a", "a/", "default-registry/a")) {
            Name name = GlueNames.name(subject);
            assertThat(GlueNames.subject(name.registry(), name.schema())).isEqualTo(subject);
        }
    }

    @Test
    void everyLevelButDisabledHasACounterpart() {
        assertThat(GlueNames.level("FULL_ALL")).contains(CompatibilityLevel.COMPATIBILITY_LEVEL_FULL_TRANSITIVE);
        assertThat(GlueNames.level("DISABLED")).isEmpty();
        for (String name : List.of("NONE", "BACKWARD", "BACKWARD_ALL", "FORWARD", "FORWARD_ALL", "FULL", "FULL_ALL")) {
            assertThat(GlueNames.level(name).map(GlueNames::compatibility)).contains(name);
        }
    }
}
