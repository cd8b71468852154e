package io.millrace.server.config;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ConfigErrorsTest {

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            nod.id: a                       | m.yaml: nod.id: there is no such setting; did you mean 'node.id'?
            node: {idd: a}                  | m.yaml: node.idd: there is no such setting; did you mean 'node.id'?
            grpc-port: 7400                 | m.yaml: grpc-port: there is no such setting; did you mean 'listen.grpc-port'?
            listen.grpc_port: 1             | m.yaml: listen.grpc_port: there is no such setting; did you mean 'listen.grpc-port'?
            elephants: 3                    | m.yaml: elephants: there is no such setting; 'millrace config docs' lists them all
            listen.grpc-port: 70000         | m.yaml: listen.grpc-port: 70000 is not a port; use 1 to 65535
            listen.grpc-port: many          | m.yaml: listen.grpc-port: 'many' is not a whole number from 0 to 2147483647
            listen.insecure: yes            | m.yaml: listen.insecure: 'yes' is neither true nor false
            node.id: a b                    | m.yaml: node.id: node id 'a b' is not 1 to 64 of letters, digits, '_', '.', '-'
            roles: [gate]                   | m.yaml: roles: 'gate' is not a valid value; use any of controller, node, gateway, delivery
            roles: [gateway]                | m.yaml: roles: has gateway without node; add node or remove gateway
            roles: []                       | m.yaml: roles: is empty; specify controller, node or both
            gateway.port: 0                 | m.yaml: gateway.port: and gateway.tls-port are both 0; set one of them, or remove the gateway role
            gateway.tls-port: 4568          | m.yaml: gateway.tls-port: needs a certificate; set gateway.certificate and gateway.private-key, or the tls files
            gateway.certificate: /c         | m.yaml: gateway.private-key: is not set, but its counterpart is; set both certificate and private-key
            gateway.account-id: 12          | m.yaml: gateway.account-id: '12' is not twelve digits
            gateway.region: US EAST         | m.yaml: gateway.region: 'US EAST' is not a region like us-east-1
            gateway.access-keys: [id]       | m.yaml: gateway.access-keys: has an element that is not ID:SECRET; separate the ID and the secret with a colon
            gateway.authentication: maybe   | m.yaml: gateway.authentication: 'maybe' is not a valid value; use one of required, anonymous, none
            delivery.places: [archive]      | m.yaml: delivery.places: 'archive' is not a place; write BUCKET=/absolute/directory, BUCKET=https://store:port, BUCKET=amazon:REGION or CONTAINER=azure:ACCOUNT
            delivery.allowed-hosts: [a/b]   | m.yaml: delivery.allowed-hosts: 'a/b' is not a host; write HOST, *.DOMAIN, an address or a network
            delivery.memory: 1MiB           | m.yaml: delivery.memory: 1MiB is not between 32MiB and 1024GiB
            data.durability: maybe          | m.yaml: data.durability: 'maybe' is not a valid value; use one of fsync, relaxed
            delivery.iceberg.region: eu-1   | m.yaml: delivery.iceberg.signing-name: is not set, so the region and the profile have no effect; specify glue or s3tables
            delivery.iceberg.signing-name: glue | m.yaml: delivery.iceberg.region: '' is not a region like eu-west-1
            delivery.iceberg.managed: true  | m.yaml: delivery.iceberg.managed: is true, but only a REST catalog can maintain tables; remove the setting
            data.slow-at-percent: 92        | m.yaml: data.slow-at-percent: 92 is not below refuse-at-percent, which is 92
            data.dir: [a, b]                | m.yaml: data.dir: a list of 2 values was given; specify a single value
            retention.interval: 5 minutes   | m.yaml: retention.interval: '5 minutes' is not a duration; use a number with ms, s, m, h, d or w, such as 7d or 1h30m
            retention.interval: 1ms         | m.yaml: retention.interval: 1ms is not between 100ms and 1h
            memory.tail-cache: 64M          | m.yaml: memory.tail-cache: '64M' is not a size; use a number with a unit, such as 64MiB or 1.5GB
            kafka.memory: 99999999TB        | m.yaml: kafka.memory: '99999999TB' is too large
            cluster.replace-after: 99999999999w | m.yaml: cluster.replace-after: '99999999999w' is too long
            limits.profile: aws             | m.yaml: limits.profile: 'aws' is not a valid value; use aws-2026, classic or unlimited
            limits.call-rates: [PutRecord:5] | m.yaml: limits.call-rates: 'PutRecord' has no rate limit; use one of AddTagsToStream
            limits.call-rates: [CreateStream] | m.yaml: limits.call-rates: 'CreateStream' is not a rate; use Operation:callsPerSecond
            kafka.topic-defaults: [7d]      | m.yaml: kafka.topic-defaults: '7d' is not NAME=VALUE
            kafka.topic-defaults: [log.retention.hours=1] | m.yaml: kafka.topic-defaults: Unknown topic config name: log.retention.hours
            kafka.topic-defaults: [cleanup.policy=compact, tidy] | m.yaml: kafka.topic-defaults: Invalid value 'compact,tidy'
            gateway.subscription-life: 6m   | m.yaml: gateway.subscription-life: 6m is not between 1s and 5m
            cluster.secret: short           | m.yaml: cluster.secret: has fewer than 16 characters; use a longer one
            security.sealing-keys: [short]  | m.yaml: security.sealing-keys: has an element of fewer than 16 characters; use a longer one
            cluster.replication-factor: 2   | m.yaml: cluster.replication-factor: 2 is not supported; use 1 or 3
            cluster.controllers: [a:1:2]    | m.yaml: cluster.controllers: 'a:1:2' is not a controller; use id@host:grpcPort:raftPort, such as node-1@10.0.0.1:7400:7401
            cluster.controllers: [a@h:1:2]  | m.yaml: node.id: 'node-1' has the role controller but is not among cluster.controllers [a]; add it there, or drop the role
            tls.certificate: /c             | m.yaml: tls.private-key: is not set but other tls files are; set certificate, private-key and trusted-certificates
            security.oidc.audience: a       | m.yaml: security.oidc.issuer: is not set but other settings of security.oidc are; specify the provider's URL
            security.oidc.issuer: https://i | m.yaml: security.oidc.audience: is not set, so tokens issued for other services would grant access to this cluster
            security.oidc: {issuer: i, audience: a} | m.yaml: security.oidc.issuer: 'i' is not a URL like https://login.example.com/realms/shop
            security.oidc: {issuer: https://i, audience: a, jwks: /keys} | m.yaml: security.oidc.jwks: '/keys' is not a URL
            security.oidc: {issuer: http://i, audience: a} | m.yaml: security.oidc.issuer: fetches signing keys from http://i, where they could be replaced in transit
            security.oidc: {issuer: https://i, audience: a, jwks: http://i/k} | m.yaml: security.oidc.issuer: fetches signing keys from http://i/k, where they
            security.oidc.name-claim: ""    | m.yaml: security.oidc.name-claim: is empty; name a claim, such as sub
            node.id: null                   | m.yaml: node.id: has no value; specify one, or delete the line
            node: {id: a                    | m.yaml: line 1: is not valid YAML
            just text                       | m.yaml: is not a map of settings; write lines such as 'node.id: node-1'
            """)
    void saysWhatIsWrongAndTheFix(String yaml, String message) {
        assertThatThrownBy(() -> ConfigLoader.parse("m.yaml", yaml, Map.of()))
                .isInstanceOf(ConfigException.class)
                .hasMessageStartingWith(message);
    }

    @Test
    void refusesToListenBeyondThisMachineInTheClear() {
        assertThatThrownBy(
                        () -> ConfigLoader.parse("m.yaml", "listen.host: 0.0.0.0\nlisten.advertised-host: h", Map.of()))
                .hasMessage("m.yaml: listen.host: '0.0.0.0' can be reached from other machines; set the three tls"
                        + " files, or listen.insecure: true if the network is trusted");
        assertThatThrownBy(() -> ConfigLoader.parse("m.yaml", "listen.admin-host: 0.0.0.0", Map.of()))
                .hasMessageContaining("can be reached from other machines");
    }

    @Test
    void refusesAPlainGatewayBeyondThisMachine() {
        assertThatThrownBy(() -> ConfigLoader.parse("m.yaml", """
                        listen: {host: 0.0.0.0, advertised-host: h}
                        cluster.secret: "0123456789abcdef"
                        tls: {certificate: /c, private-key: /k, trusted-certificates: /t}
                        """, Map.of()))
                .hasMessage("m.yaml: gateway.port: 4567 is unencrypted and can be reached from other machines; set"
                        + " it to 0 and set gateway.tls-port, or set listen.insecure: true if the network is trusted");
    }

    @Test
    void asksForASecretWhenOthersCanReachTheServer() {
        assertThatThrownBy(() -> ConfigLoader.of(
                        Map.of("listen.host", "0.0.0.0", "listen.advertised-host", "h", "listen.insecure", "true")))
                .hasMessageStartingWith("settings: cluster.secret: is not set");
    }

    @Test
    void asksForAnAddressThatOthersCanUse() {
        assertThatThrownBy(() -> ConfigLoader.of(Map.of("listen.host", "0.0.0.0")))
                .hasMessageStartingWith("settings: listen.advertised-host: is not set");
    }

    @Test
    void namesTheVariableThatIsWrong() {
        assertThatThrownBy(() -> ConfigLoader.load(Map.of("MILLRACE_LISTEN_GRPC_PORT", "x")))
                .hasMessage(
                        "environment variable MILLRACE_LISTEN_GRPC_PORT: listen.grpc-port: 'x' is not a whole number"
                                + " from 0 to 2147483647");
        assertThatThrownBy(() -> ConfigLoader.load(Map.of("MILLRACE_NODE_IDD", "x")))
                .hasMessage("environment variable MILLRACE_NODE_IDD: there is no such setting; did you mean"
                        + " MILLRACE_NODE_ID?");
    }

    @Test
    void refusesAKeyThatIsGivenTwice() {
        assertThatThrownBy(() -> ConfigLoader.parse("m.yaml", "node: {id: a}\nnode.id: b", Map.of()))
                .hasMessage("m.yaml: node.id: is given twice; keep one");
    }

    @Test
    void saysWhichFileIsMissing() {
        assertThatThrownBy(() -> ConfigLoader.load(Path.of("no-such.yaml"), Map.of()))
                .hasMessage("no-such.yaml: no such file; specify one with --config");
    }
}
