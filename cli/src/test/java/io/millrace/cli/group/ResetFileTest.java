package io.millrace.cli.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.cli.terminal.Json;
import io.millrace.client.GroupReset;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class ResetFileTest {

    private static final GroupReset RESET = new GroupReset(
            Optional.of("classic"),
            List.of(change(0, OptionalLong.of(9_007_199_254_740_993L)), change(1, OptionalLong.empty())),
            1,
            List.of());
    private static final String TABLE =
            String.join("\n", ResetViews.page("group 'billing' starts at LATEST in orders", RESET));
    private static final String JSON = Json.pretty(ResetViews.addTo(new HashMap<>(Map.of("name", "billing")), RESET));

    private static GroupReset.Change change(int partition, OptionalLong old) {
        return new GroupReset.Change(
                "orders", partition, old, OptionalLong.of(7), OptionalLong.of(7), 0, 12_345, "", "");
    }

    private static List<GroupReset.Offset> read(String text) {
        return ResetFile.oldOffsets("reset.txt", text, "billing");
    }

    @Test
    void readsBothFormsOfTheOutput() {
        String pasted = "$ millrace group reset billing\r\n" + TABLE.replace("\n", "  \r\n\r\n") + "\r\nWarning: ...";
        assertThat(List.of(read(JSON), read(TABLE), read(pasted))).containsOnly(RESET.oldOffsets());
    }

    @Test
    void rejectsWhatWouldRestoreOtherOffsets() {
        assertThatThrownBy(() -> read(JSON.replace("billing", "mail")))
                .hasMessageContaining("group 'mail', not of 'billing'");
        assertThatThrownBy(() -> read(TABLE.replace("billing", "mail")))
                .hasMessageContaining("group 'mail', not of 'billing'");
        assertThatThrownBy(() -> read(JSON.replace("oldOffset", "offset")))
                .hasMessageContaining("entry 1: the old offset is ''");
        assertThatThrownBy(() -> read(JSON + JSON)).hasMessageContaining("not one JSON object");
        assertThatThrownBy(() -> read(TABLE + "\n" + TABLE)).hasMessageContaining("several tables");
        assertThatThrownBy(() -> read(TABLE.replace("none", ""))).hasMessageContaining("line 5: a row has 7 columns");
        assertThatThrownBy(() -> read(TABLE.replace("none", "?"))).hasMessageContaining("the old offset is unknown");
        assertThatThrownBy(() -> read("orders,0,7")).hasMessageContaining("has no old offsets");
    }
}
