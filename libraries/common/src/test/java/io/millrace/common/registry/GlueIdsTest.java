package io.millrace.common.registry;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class GlueIdsTest {

    private static final String GUID = "01234567-89ab-5def-8123-456789abcdef";

    /** Stored records have these IDs. The last eight digits are from Python's zlib.crc32. */
    @Test
    void theLayoutIsFixed() {
        String id = "01234567-89ab-4def-8123-45678ce50b47";

        assertThat(GlueIds.of(GUID, "shop/orders")).isEqualTo(id);
        assertThat(GlueIds.guidPrefix(id)).contains("01234567-89ab-5def-8123-4567");
    }

    @Test
    void otherTextsAreNoIds() {
        assertThat(GlueIds.guidPrefix(GUID)).isEmpty();
        assertThat(GlueIds.guidPrefix("01234567-89ab-4")).isEmpty();
    }
}
