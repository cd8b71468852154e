package io.millrace.cli.access;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.millrace.cli.CommandLineHarness;
import io.millrace.cli.terminal.ExitCode;
import io.millrace.cli.terminal.TerminalTraits;
import io.millrace.client.ClientIdQuota;
import io.millrace.client.IdentityDescription;
import io.millrace.client.UserQuota;
import io.millrace.testkit.SavedText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AccessCommandsTest {

    private static final String POLICY = "{\"Statement\": {\"Effect\": \"Allow\"}}";

    private static final String TRUST = """
            {"Statement": {"Effect": "Allow", "Principal": {"Federated": "arn:aws:iam::000000000000:oidc-provider/login.example.com"},
              "Action": "sts:AssumeRoleWithWebIdentity"}}""";

    private final CommandLineHarness cli = new CommandLineHarness();

    @TempDir
    Path directory;

    @AfterEach
    void close() {
        cli.close();
    }

    @Test
    void aKeyIsKeptUnlessThePersonAtTheTerminalAgrees() {
        cli.traits = new TerminalTraits(true, false, false, false, 80);

        assertThat(cli.run("access-key", "delete", "MRAK1")).isEqualTo(ExitCode.REFUSED);

        assertThat(cli.err).contains("lock everybody out", "nothing was deleted");
        assertThat(cli.cluster.calls).doesNotContain("delete access key MRAK1");
    }

    @Test
    void makesUsersAndGivesAndTakesPolicies() {
        assertThat(cli.run("user", "create", "billing", "--policy", "Consumer,ReadOnly"))
                .isZero();
        assertThat(cli.run("user", "attach", "billing", "Producer")).isZero();
        assertThat(cli.run("user", "detach", "billing", "ReadOnly")).isZero();
        assertThat(cli.cluster.access.identities())
                .containsExactly(new IdentityDescription("user/billing", List.of("Consumer", "Producer"), List.of()));
        assertThat(cli.run("user", "list")).isZero();
        assertThat(cli.out).contains("user/billing").contains("Consumer, Producer");
        assertThat(cli.run("user", "join", "billing", "old")).isZero();
        assertThat(cli.run("user", "join", "billing", "new")).isZero();
        assertThat(cli.run("user", "join", "billing", "group/new")).isZero();
        assertThat(cli.run("user", "leave", "billing", "old")).isZero();
        assertThat(cli.run("user", "leave", "billing", "old")).isEqualTo(ExitCode.REFUSED);
        assertThat(cli.cluster.access.identities())
                .containsExactly(
                        new IdentityDescription("user/billing", List.of("Consumer", "Producer"), List.of("new")));
    }

    @Test
    void setsShowsAndRemovesTheTrustPolicyOfARole() throws IOException {
        String file = Files.writeString(directory.resolve("trust.json"), TRUST).toString();
        String empty = Files.writeString(directory.resolve("empty.json"), "\n").toString();

        assertThat(cli.run("user", "create", "role/reader", "--policy", "Consumer", "--trust-policy", file))
                .isZero();
        assertThat(cli.err).contains("Every token of login.example.com");
        String limited =
                TRUST.replace("}}", ", \"Condition\": {\"StringEquals\": {\"login.example.com:sub\": \"ann\"}}}}");
        assertThat(cli.run(
                        "user",
                        "trust",
                        "role/reader",
                        Files.writeString(directory.resolve("sub.json"), limited)
                                .toString()))
                .isZero();
        assertThat(cli.err).isEmpty();
        assertThat(cli.run("user", "trust", "role/reader", empty)).isNotZero();
        assertThat(cli.run("user", "trust", "reader")).isEqualTo(ExitCode.USAGE);
        assertThat(cli.run("user", "trust", "role/reader")).isZero();
        assertThat(cli.out).contains(limited);

        assertThat(cli.run("user", "trust", "role/reader", "--remove")).isZero();
        assertThat(cli.cluster.access.trustPolicies()).isEmpty();
        assertThat(cli.cluster.access.identities())
                .containsExactly(new IdentityDescription("role/reader", List.of("Consumer"), List.of()));
    }

    @Test
    void aQuotaCommandChangesOnlyTheLimitsThatItNames() {
        assertThat(cli.run("quota", "set", "billing", "--write", "2KiB/s")).isZero();
        assertThat(cli.out).containsPattern("billing +2.00 KiB/s +-");
        assertThat(cli.run("quota", "remove", "--default", "--read")).isZero();
        assertThat(cli.run("quota", "remove", "billing")).isZero();
        assertThat(cli.run("quota", "set", "shop", "--connections", "3", "--groups", "5"))
                .isZero();
        assertThat(cli.out).containsPattern("shop +- +- +3 +- +5");
        assertThat(cli.run("quota", "set", "shop", "--streams", "0")).isEqualTo(ExitCode.USAGE);
        assertThat(cli.run("quota", "set", "--write", "1MB/s")).isEqualTo(ExitCode.USAGE);
        assertThat(cli.run("quota", "set", "billing", "--write", "0MB/s")).isEqualTo(ExitCode.USAGE);

        OptionalLong zero = OptionalLong.of(0);
        OptionalLong none = OptionalLong.empty();
        assertThat(cli.cluster.access.quotaChanges)
                .containsExactly(
                        new UserQuota(Optional.of("billing"), OptionalLong.of(2048), OptionalLong.empty()),
                        new UserQuota(Optional.empty(), OptionalLong.empty(), OptionalLong.of(0)),
                        new UserQuota(Optional.of("billing"), zero, zero, zero, zero, zero),
                        new UserQuota(Optional.of("shop"), none, none, OptionalLong.of(3), none, OptionalLong.of(5)));
    }

    @Test
    void aClientIdHasOnlyRates() {
        assertThat(cli.run("quota", "set", "--client-id", "app", "--write", "2KiB/s"))
                .isZero();
        assertThat(cli.run("quota", "set", "--default", "--default-client-id", "--read", "1KiB/s"))
                .isZero();
        assertThat(cli.run("quota", "remove", "billing", "--client-id", "app")).isZero();
        assertThat(cli.run("quota", "list")).isZero();
        assertThat(cli.out)
                .containsPattern("\\(all\\) +app +2.00 KiB/s +-")
                .containsPattern("\\(default\\) +\\(default\\) +- +1.00 KiB/s");
        for (String wrong : List.of("--streams=1", "--default-client-id", "billing --default")) {
            assertThat(cli.run(("quota set --client-id app --write 1MB/s " + wrong).split(" ", -1)))
                    .isEqualTo(ExitCode.USAGE);
        }

        OptionalLong zero = OptionalLong.of(0);
        OptionalLong none = OptionalLong.empty();
        assertThat(cli.cluster.access.quotaChanges).isEmpty();
        assertThat(cli.cluster.access.clientQuotaChanges)
                .containsExactly(
                        new ClientIdQuota(Optional.empty(), false, Optional.of("app"), OptionalLong.of(2048), none),
                        new ClientIdQuota(Optional.empty(), true, Optional.empty(), none, OptionalLong.of(1024)),
                        new ClientIdQuota(Optional.of("billing"), false, Optional.of("app"), zero, zero));
    }

    @Test
    void takesNamesOfCertificatesAndGroupsAsTheyAre() {
        assertThat(cli.run("user", "create", "group/shops", "--policy", "Producer"))
                .isZero();
        assertThat(cli.run("user", "create", "certificate/shop-7", "--group", "shops"))
                .isZero();
        assertThat(cli.run("user", "create", "shop-8", "--group", "group/shops"))
                .isZero();
        assertThat(cli.cluster.access.identities())
                .containsExactly(
                        new IdentityDescription("certificate/shop-7", List.of(), List.of("shops")),
                        new IdentityDescription("group/shops", List.of("Producer"), List.of()),
                        new IdentityDescription("user/shop-8", List.of(), List.of("shops")));
    }

    @Test
    void saysWhatToDoAboutWrongNames() {
        assertThat(cli.run("user", "attach", "nobody", "Producer")).isEqualTo(ExitCode.REFUSED);
        assertThat(cli.err).contains("`millrace user create nobody` creates it");
        cli.run("user", "create", "billing");
        assertThat(cli.err).contains("has no permissions yet");
        assertThat(cli.run("user", "create", "billing")).isEqualTo(ExitCode.REFUSED);
        assertThat(cli.run("user", "detach", "billing", "Producer")).isEqualTo(ExitCode.REFUSED);
        assertThat(cli.err).contains("does not have policy Producer");
    }

    /** As editors on different machines save them. */
    @Test
    void readsPoliciesInTheEncodingsThatPeopleSave() throws IOException {
        for (SavedText saved : SavedText.values()) {
            Path file = Files.write(directory.resolve("policy.json"), saved.bytes(POLICY));
            assertThat(cli.run("policy", "put", saved.name(), file.toString())).isZero();
            assertThat(cli.cluster.access.policies).containsEntry(saved.name(), POLICY);
        }
        cli.input = "\ufeff" + POLICY;
        assertThat(cli.run("policy", "put", "piped", "-")).isZero();
        assertThat(cli.cluster.access.policies).containsEntry("piped", POLICY);
        Path latin = Files.write(directory.resolve("policy.json"), new byte[] {'"', (byte) 0xE4, '"'});
        assertThat(cli.run("policy", "put", "mine", latin.toString())).isEqualTo(ExitCode.USAGE);
        assertThat(cli.err).contains("policy.json: line 1 is not UTF-8, perhaps Windows-1252; save the file as UTF-8");
    }

    @Test
    void escapesControlCharactersThatOthersWrote() throws IOException {
        String hostile = "a\u001b]0;title\u0007\u009b2J\u007f\u202e\r\nb";
        cli.run("user", "create", "billing", "--policy", hostile);
        cli.run("stream", "create", "orders", "--shards", "1", "--tag", "note=" + hostile);
        cli.input = "\u009b2J\u007f\u202e\n";
        cli.run("put", "orders", "--key", hostile);

        for (String command : List.of(
                "user list",
                "user list -o json",
                "stream describe orders",
                "stream describe orders -o json",
                "get orders",
                "get orders -o json",
                "policy show \u009b2J")) {
            cli.run(command.split(" "));
            assertThat(cli.out + cli.err)
                    .as(command)
                    .contains("2J")
                    .doesNotContainPattern("[\\p{Cc}\\x{202e}&&[^\\n]]");
        }
        cli.run("get", "orders", "-o", "json");
        assertThat(new ObjectMapper().readTree(cli.out).path("partitionKey").asText())
                .isEqualTo(hostile);
        cli.run("get", "orders", "-o", "raw");
        assertThat(cli.out).isEqualTo(cli.input);
    }

    @Test
    void simulationEndsWithOneWhenItIsDenied() {
        cli.run("user", "create", "billing");
        assertThat(cli.run("policy", "simulate", "--user", "billing", "--action", "kinesis:PutRecord"))
                .isZero();
        assertThat(cli.out).contains("allowed by statement 1 of policy all");
        assertThat(cli.run("policy", "simulate", "--user", "other", "--action", "kinesis:PutRecord"))
                .isEqualTo(1);
        assertThat(cli.out).contains("implicitly denied: no policy allows it");
    }
}
