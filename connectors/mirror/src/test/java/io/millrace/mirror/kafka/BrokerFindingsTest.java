package io.millrace.mirror.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.mirror.migration.Finding;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BrokerFindingsTest {

    private static final String LISTENERS =
            "listeners=inner://:9092,CONTROLLER://:9093,OUTER://:9094 controller.listener.names=CONTROLLER";

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            listener.security.protocol.map=INNER:SSL,CONTROLLER:SASL_SSL,OUTER:SSL |
            listener.security.protocol.map=INNER:SASL_SSL,OUTER:SSL | listener INNER accepts Kerberos
            listener.security.protocol.map=OUTER:SASL_SSL listener.name.outer.sasl.enabled.mechanisms=PLAIN |
            listener.security.protocol.map=OUTER:SASL_SSL sasl.enabled.mechanisms=PLAIN,AWS_MSK_IAM | accepts AWS_MSK_IAM
            listener.security.protocol.map=OUTER:SASL_SSL sasl.enabled.mechanisms=PLAIN authorizer.class.name= | no authorizer
            delegation.token.secret.key | delegation tokens
            allow.everyone.if.no.acl.found | If it is true
            allow.everyone.if.no.acl.found=false |
            super.users | Administrator
            authorizer.class.name=kafka.security.authorizer.AclAuthorizer |
            authorizer.class.name=com.example.Ranger | plugin authorizer.class.name=com.example.Ranger
            listener.name.outer.plain.sasl.server.callback.handler.class=com.example.Ldap | com.example.Ldap
            listener.name.outer.ssl.client.auth=required | tls.client-authorities
            num.partitions=1 |
            num.partitions=3 | kafka.auto-create-partitions
            offsets.retention.minutes=43200 | no such setting
            """)
    void namesWhatClientsMayRelyOn(String settings, String expected) {
        List<ConfigEntry> entries = new ArrayList<>(List.of(
                entry("sasl.enabled.mechanisms=GSSAPI", ConfigEntry.ConfigSource.DEFAULT_CONFIG),
                entry("delegation.token.secret.key", ConfigEntry.ConfigSource.DEFAULT_CONFIG)));
        for (String setting : (LISTENERS + " " + settings).split(" ", -1)) {
            entries.add(entry(setting, ConfigEntry.ConfigSource.STATIC_BROKER_CONFIG));
        }

        List<Finding> findings = BrokerFindings.of(entries);

        if (expected == null) {
            assertThat(findings).isEmpty();
        } else {
            assertThat(findings).map(Finding::text).singleElement().asString().contains(expected);
        }
    }

    /** A setting without a value is one that Kafka hides. */
    private static ConfigEntry entry(String setting, ConfigEntry.ConfigSource source) {
        String[] parts = setting.split("=", 2);
        boolean hidden = parts.length == 1;
        return new ConfigEntry(parts[0], hidden ? null : parts[1], source, hidden, true, List.of(), null, null);
    }
}
