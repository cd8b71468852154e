package io.millrace.access.policy;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.millrace.access.policy.Decision.Outcome;
import io.millrace.access.policy.RandomCases.Case;
import io.millrace.testkit.Needs;
import io.millrace.testkit.NpmPackage;
import io.millrace.testkit.Program;
import io.millrace.testkit.Tool;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Random policies and requests, decided by us and by iam-simulate, another implementation of IAM's rules. Not drawn is where that one
 * differs from what the IAM User Guide says:
 * <ul>
 *   <li>Variables without a value in inverted operators and in NotResource: nothing is equal to them or like them, so that these match
 *       (Policy variables with no value). There such a statement never applies.
 *   <li>Variables in documents of version 2008-10-17, which are plain text.
 *   <li>Seconds since 1970 compared with an ISO date, which are taken for milliseconds there.
 *   <li>The range 0.0.0.0/0, in which there is no address there, and single addresses compared with those of the other IP version.
 * </ul>
 */
@Needs(Tool.NODE)
class PolicyOracleIT {

    private static final long SEED = 1;
    private static final int SHOWN = 3;
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final ObjectMapper JSON = new ObjectMapper();

    private static final Map<String, Outcome> OUTCOMES = Map.of(
            "Allowed", Outcome.ALLOWED,
            "ExplicitlyDenied", Outcome.EXPLICITLY_DENIED,
            "ImplicitlyDenied", Outcome.IMPLICITLY_DENIED);

    @Test
    void decidesAsAnotherImplementationDoes(@TempDir Path directory) throws IOException {
        compare(2_000, directory);
    }

    @Test
    @Tag("long")
    void decidesAsAnotherImplementationDoesTenThousandTimes(@TempDir Path directory) throws IOException {
        compare(10_000, directory);
    }

    private static void compare(int count, Path directory) throws IOException {
        RandomCases random = new RandomCases(SEED);
        List<Case> cases = Stream.generate(random::next).limit(count).toList();
        List<Outcome> expected = simulate(cases, directory);
        Map<Outcome, Integer> counts = new TreeMap<>();
        List<String> differences = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            Decision decision = decide(cases.get(i));
            counts.merge(decision.outcome(), 1, Integer::sum);
            if (decision.outcome() != expected.get(i)) {
                differences.add(decision + " instead of " + expected.get(i) + ": " + json(cases.get(i)));
            }
        }
        assertThat(differences.stream().limit(SHOWN))
                .as("%s differences, of which the first", differences.size())
                .isEmpty();
        assertThat(counts.get(Outcome.ALLOWED)).as("allowed of %s", counts).isGreaterThan(count / 4);
        assertThat(counts.get(Outcome.EXPLICITLY_DENIED))
                .as("denied of %s", counts)
                .isGreaterThan(count / 4);
        assertThat(random.operators())
                .containsAll(Operator.ALL.stream().map(Operator::name).toList())
                .contains("Null");
    }

    private static Decision decide(Case drawn) throws JsonProcessingException {
        List<Policy> identityPolicies = new ArrayList<>();
        for (Map<String, Object> policy : drawn.identityPolicies()) {
            identityPolicies.add(new Policy(
                    Integer.toString(identityPolicies.size()),
                    PolicyDocument.parse(PolicyType.IDENTITY, JSON.writeValueAsString(policy))));
        }
        return PolicyEvaluator.decide(
                drawn.request(),
                identityPolicies,
                drawn.resourcePolicy() == null
                        ? null
                        : PolicyDocument.parse(PolicyType.RESOURCE, JSON.writeValueAsString(drawn.resourcePolicy())));
    }

    private static List<Outcome> simulate(List<Case> cases, Path directory) throws IOException {
        Path input = directory.resolve("cases");
        Path output = directory.resolve("results");
        List<String> lines = new ArrayList<>();
        for (Case drawn : cases) {
            lines.add(json(drawn));
        }
        Files.write(input, lines);
        Path script = Path.of("src", "test", "resources", "io", "millrace", "access", "policy", "simulate.mjs");
        try (Program node = Program.start(
                directory.resolve("log"),
                NpmPackage.install("iam-simulate"),
                List.of("node", script.toAbsolutePath().toString(), input.toString(), output.toString()))) {
            assertThat(node.exitCode(TIMEOUT)).as(node.logTail()).isZero();
        }
        return Files.readAllLines(output).stream().map(OUTCOMES::get).toList();
    }

    private static String json(Case drawn) throws JsonProcessingException {
        Map<String, Object> context = new LinkedHashMap<>();
        drawn.context().forEach((key, values) -> context.put(key, key.equals("aws:TagKeys") ? values : values.get(0)));
        String resource = drawn.request().resources().get(0);
        Map<String, Object> line = new LinkedHashMap<>();
        line.put(
                "request",
                Map.of(
                        "principal", drawn.request().principal().arn(),
                        "action", drawn.request().action(),
                        "resource", Map.of("resource", resource, "accountId", resource.split(":")[4]),
                        "contextVariables", context));
        line.put("identityPolicies", drawn.identityPolicies());
        line.put("resourcePolicy", drawn.resourcePolicy());
        return JSON.writeValueAsString(line);
    }
}
