package io.millrace.delivery.name;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.delivery.FirehosePrefix;
import io.millrace.delivery.name.ObjectNames.Origin;
import java.time.Instant;
import org.junit.jupiter.api.Test;

class DeliveryStreamNamesTest {

    private static final long TIME = Instant.parse("2018-08-27T20:30:07Z").toEpochMilli();

    private static DeliveryStreamNames names(String zone) {
        return new DeliveryStreamNames(
                "logs",
                "d-1",
                3,
                FirehosePrefix.ofRecords("in/"),
                FirehosePrefix.ofErrors("", "in/"),
                FirehosePrefix.zone(zone),
                ".gz",
                "");
    }

    @Test
    void namesAreThoseOfTheServiceAndFollowFromTheRange() {
        Origin origin = new Origin("s", TIME, "-1");
        String name = names("").records(origin);
        assertThat(name)
                .matches("in/2018/08/27/20/logs-3-2018-08-27-20-30-07-[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}\\.gz");
        assertThat(names("").records(origin)).isEqualTo(name);
        assertThat(names("").records(new Origin("s", TIME, "-2"))).isNotEqualTo(name);
        assertThat(names("").deadLetters(origin)).matches("in/processing-failed/2018/08/27/20/logs-3-[0-9a-f-]+");
        assertThat(names("Asia/Tokyo").records(origin)).startsWith("in/2018/08/28/05/logs-3-2018-08-28-05-30-07-");
    }
}
