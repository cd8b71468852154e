package io.millrace.delivery.destination.postgres;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class DatabaseUrlTest {

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "db/shop",
                "jdbc:postgresql://db/shop",
                "https://db/shop",
                "postgresql://db",
                "postgresql://db/",
                "postgresql:///shop",
                "postgresql://ann:word@db/shop",
                "postgresql://a,b/shop",
                "postgresql://db:99999/shop",
                "postgresql://db/shop?sslmode=prefer",
                "postgresql://db/shop?sslmode=disable&options=x",
                "postgresql://db/a%00b"
            })
    void otherFormsAreRejected(String url) {
        assertThat(DatabaseUrl.parse(url)).isEmpty();
    }

    @Test
    void theNameOfTheDatabaseCannotCarryOptions() {
        DatabaseUrl url = DatabaseUrl.parse("postgres://[::1]/a%3Fb=c").orElseThrow();
        assertThat(url.jdbc()).isEqualTo("jdbc:postgresql://[::1]:5432/a%3Fb%3Dc");
        assertThat(url.forAllowedHosts()).hasToString("https://[::1]:5432");
    }
}
