package io.millrace.kafkaclients;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.cli.CommandLineHarness;
import io.millrace.cli.terminal.ExitCode;
import io.millrace.client.NewAccessKey;
import io.millrace.testkit.Await;
import io.millrace.testkit.Program;
import io.millrace.testkit.cluster.SharedCluster;
import io.millrace.testkit.cluster.TestCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Contexts, and the commands whose results depend on the caller's permissions, against a server that requires authentication. */
class SecuredCommandsIT {

    @SharedCluster(SharedCluster.Kind.SECURED)
    private static TestCluster cluster;

    @TempDir
    private Path configs;

    private final CommandLineHarness cli = CommandLineHarness.connected();

    @BeforeEach
    void createContext() throws IOException {
        cli.variables.put("XDG_CONFIG_HOME", configs.toString());
        context("operator", TestCluster.OPERATOR, TestCluster.OPERATOR_SECRET);
        cli.variables.put("MILLRACE_CONTEXT", "operator");
    }

    @AfterEach
    void close() {
        cli.close();
    }

    private void context(String name, String keyId, String secret) throws IOException {
        Path directory = Files.createDirectories(configs.resolve("millrace"));
        Files.writeString(directory.resolve(name + ".secret"), secret);
        Files.writeString(
                directory.resolve(name + ".yaml"),
                "endpoint: " + cluster.endpoint() + "\naccess-key-id: " + keyId + "\nsecret-access-key-file: " + name
                        + ".secret");
    }

    /** Creates a user with these actions, and a context of the same name. */
    private void user(String name, String... actions) throws IOException {
        cluster.client()
                .access()
                .putPolicy(
                        name,
                        "{\"Statement\": [{\"Effect\": \"Allow\", \"Resource\": \"*\", \"Action\": [\""
                                + String.join("\", \"", actions) + "\"]}]}");
        NewAccessKey key = cluster.key(name, name);
        context(name, key.key().id(), key.secret());
    }

    private int run(String command) {
        return cli.run(command.split(" "));
    }

    private String output(String command) {
        assertThat(run(command)).as(cli.err).isZero();
        return cli.out;
    }

    /** The SDK reads the variables of the process itself, so this needs a process. */
    @Test
    void aContextWithoutCredentialsSendsNoneFromVariables() throws IOException {
        Files.writeString(configs.resolve("millrace/open.yaml"), "endpoint: " + cluster.endpoint());
        List<String> command = List.of(
                "env",
                "XDG_CONFIG_HOME=" + configs,
                "MILLRACE_CONTEXT=open",
                "MILLRACE_ENDPOINT=127.0.0.1:1",
                "MILLRACE_TLS_CA=missing.crt",
                "MILLRACE_ACCESS_KEY_ID=" + TestCluster.OPERATOR,
                "MILLRACE_SECRET_ACCESS_KEY=" + TestCluster.OPERATOR_SECRET,
                "MILLRACE_CLUSTER_SECRET=" + TestCluster.SECRET,
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                "io.millrace.server.MillraceMain",
                "group",
                "list");
        try (Program program = Program.start(configs.resolve("millrace.log"), configs, command)) {
            assertThat(program.exitCode(Await.LIMIT)).as(program.logTail()).isEqualTo(ExitCode.REFUSED);
            assertThat(program.logTail()).contains("MILLRACE_ACCESS_KEY_ID and MILLRACE_SECRET_ACCESS_KEY");
        }
    }

    @Test
    void simulatesWithConditionKeysAndAContext() {
        cluster.client().access().putPolicy("office", """
                {"Statement": [{"Effect": "Allow", "Resource": "*", "Action": "kinesis:ListStreams",
                  "Condition": {"IpAddress": {"aws:SourceIp": "10.0.0.0/8"}}}]}""");
        output("user create clerk --policy office");
        String simulate =
                "policy simulate --user clerk --action kinesis:ListStreams --context operator --context aws:SourceIp=";
        assertThat(output(simulate + "10.0.0.7")).startsWith("allowed");
        assertThat(run(simulate + "11.0.0.7")).isEqualTo(ExitCode.REFUSED);
    }

    @Test
    void countsAclsAndNotesUnknownUsers() throws IOException {
        output("user create billing");
        output(
                "acl create --principal billing --principal Group:staff --principal User:CN=shop --operation Read,Write --topic a --topic b");
        assertThat(cli.err).isEmpty();
        output("acl create --principal biling --operation Read --topic a");
        assertThat(cli.err).contains("User:biling is not in `millrace user list`");
        assertThat(output("user list")).containsPattern("(?m)^user/billing +4$");

        user("lister", "millrace:ListIdentities");
        assertThat(output("user list --context lister")).containsPattern("(?m)^user/billing +\\?$");
        user("granter", "millrace:CreateAcls");
        output("acl create --principal biling --operation Write --topic a --context granter");
    }

    @Test
    void aResetNeedsItsPermissionsAlsoForADryRun() throws IOException {
        output("topic create guarded --wait");
        cluster.client().groups().commitOffset("guarded", "guarded", 0, 0);
        user("watcher", "millrace:DescribeGroup", "millrace:GroupLag");
        user("resetter", "millrace:DescribeGroup", "millrace:ResetGroup");
        assertThat(run("group reset guarded --to 1h --dry-run --context watcher"))
                .isEqualTo(ExitCode.REFUSED);
        assertThat(cli.err).contains("millrace:ResetGroup");
        assertThat(output("group reset guarded --to earliest --context resetter"))
                .contains("OLD OFFSET");
        assertThat(run("group reset guarded --to 1h --by timestamp --context resetter"))
                .isEqualTo(ExitCode.REFUSED);
        assertThat(cli.err).contains("kinesis:GetShardIterator");

        Path undo = Files.writeString(configs.resolve("undo.txt"), output("group reset guarded --to latest"));
        output("acl create --principal resetter --operation All --topic guarded --deny");
        for (String position : List.of("--to 1h", "--to-file " + undo)) {
            assertThat(run("group reset guarded " + position + " --dry-run --context resetter"))
                    .isEqualTo(ExitCode.REFUSED);
            assertThat(cli.err).contains("kinesis:DescribeStreamSummary");
        }
    }

    @Test
    void listsTheTopicsOfQueuesOnlyOnRequest() {
        output("queue create mail");
        output("topic create queue.mine --wait");
        assertThat(output("topic list")).contains("queue.mine").doesNotContain("queue.mail");
        assertThat(output("topic list --internal")).contains("queue.mine", "queue.mail");
    }
}
