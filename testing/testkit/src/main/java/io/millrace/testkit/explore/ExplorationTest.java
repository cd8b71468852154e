package io.millrace.testkit.explore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/**
 * Explores the worlds of one area, and writes what it has covered to {@code target/explorer}. It has these options:
 *
 * <ul>
 *   <li>{@code -Dexplore.seconds=N} searches for so long in all, ever deeper and at random, instead of the regular amount.
 *   <li>{@code -Dexplore.world=NAME} chooses one world, and {@code -Dexplore.schedule=TEXT} plays one of its schedules.
 *   <li>{@code -Dexplore.without=EVENT,EVENT} leaves events out, to look past a known failure.
 * </ul>
 */
@Timeout(value = 2, unit = TimeUnit.HOURS)
public abstract class ExplorationTest {
    private static final int MAX_FINDINGS = 4;
    private static final int MAX_DEPTH = 8;
    private static final int RANDOM_SCHEDULES_FOR_A_BUG = 100_000;

    private final String chosenWorld = System.getProperty("explore.world", "");
    private final List<String> report = new ArrayList<>();
    private final Set<Event> possible = EnumSet.noneOf(Event.class);

    /** For subclasses. */
    protected ExplorationTest() {}

    /** Returns what to explore. */
    protected abstract Exploration exploration();

    @TestFactory
    Stream<DynamicTest> holds() throws Exception {
        Exploration exploration = exploration();
        Branches branches = new Branches(exploration.movers);
        WorldLoader loader = new WorldLoader(branches);
        List<Exploration.Search> searches =
                exploration.searches.stream().filter(it -> isChosen(it.world())).toList();
        assertThat(searches).as("worlds that -Dexplore.world chooses").isNotEmpty();
        Duration each = Duration.ofSeconds(Long.getLong("explore.seconds", 0)).dividedBy(searches.size());
        Stream<DynamicTest> worlds = searches.stream()
                .map(it -> dynamicTest(it.world().name(), () -> {
                    World world = loader.world(it.world());
                    inWorld(loader, world, () -> {
                        exploration.replays.stream()
                                .filter(replay -> replay.world().equals(it.world()))
                                .forEach(replay -> replay(world, replay));
                        search(world, it, each);
                    });
                }));
        return Stream.concat(worlds, Stream.of(dynamicTest("coverage", () -> checkCoverage(exploration, branches))))
                .onClose(branches::close);
    }

    private boolean isChosen(Enum<?> world) {
        return chosenWorld.isEmpty() || chosenWorld.equals(world.name());
    }

    private void search(World world, Exploration.Search search, Duration time) {
        String schedule = System.getProperty("explore.schedule");
        if (schedule != null) {
            play(world, schedule).forEach(System.out::println);
            return;
        }
        long start = System.nanoTime();
        Explorer explorer = new Explorer(world, leftOut(), MAX_FINDINGS);
        if (time.isZero()) {
            explore(explorer, search.depth(), search.randomSchedules());
        } else {
            deepen(explorer, MAX_DEPTH, () -> System.nanoTime() - start > time.toNanos() / 2);
            explorer.wander(seed(), () -> System.nanoTime() - start > time.toNanos());
        }
        possible.addAll(explorer.possibleEvents());
        report.add("%s: %s, %d s"
                .formatted(world, explorer.summary(), TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - start)));
        assertThat(explorer.findings())
                .withFailMessage(() -> explorer.findings().stream()
                        .map(it -> describe(search.world(), it))
                        .collect(Collectors.joining("\n\n")))
                .isEmpty();
    }

    private static void replay(World world, Exploration.Replay replay) {
        String trace = String.join("\n", play(world, replay.schedule()));
        if (!replay.notes().isEmpty()) {
            assertThat(trace).containsSubsequence(replay.notes());
        }
    }

    /** Returns the trace of a schedule that holds. */
    private static List<String> play(World world, String schedule) {
        Run run = Run.of(world, Schedule.parse(schedule), true, null);
        assertThat(run.failure)
                .withFailMessage(() -> String.join("\n", run.trace))
                .isNull();
        assertThat(run.happened).as("the events that happened").isEqualTo(Schedule.parse(schedule));
        return run.trace;
    }

    private static void explore(Explorer explorer, int depth, int randomSchedules) {
        deepen(explorer, depth, () -> false);
        explorer.wander(seed(), () -> explorer.randomSchedules() >= randomSchedules);
    }

    private static void deepen(Explorer explorer, int depth, BooleanSupplier mustStop) {
        boolean isComplete = true;
        while (isComplete && explorer.depth() < depth) {
            isComplete = explorer.deepen(mustStop);
        }
    }

    private static long seed() {
        return Long.getLong("seeds.offset", 0);
    }

    private static Set<Event> leftOut() {
        List<String> labels = List.of(System.getProperty("explore.without", "").split(",", -1));
        return Arrays.stream(Event.values())
                .filter(it -> labels.contains(it.label()))
                .collect(Collectors.toSet());
    }

    private String describe(Enum<?> world, Explorer.Finding finding) {
        return """
                %s in %s. To repeat it:
                ./mvnw -Psystem-tests -pl %s -am test -Dtest='%s#holds' -Dsurefire.failIfNoSpecifiedTests=false \\
                    -Dexplore.world=%s '-Dexplore.schedule=%s'
                %s""".formatted(
                        finding.violation(),
                        world.name(),
                        module(),
                        getClass().getSimpleName(),
                        world.name(),
                        finding.schedule(),
                        String.join("\n", finding.trace()));
    }

    /** Returns the working directory, relative to the repository. */
    private static Path module() {
        Path module = Path.of("").toAbsolutePath();
        Path root = module;
        while (!Files.exists(root.resolve("mvnw")) && root.getParent() != null) {
            root = root.getParent();
        }
        return root.relativize(module);
    }

    private void checkCoverage(Exploration exploration, Branches branches) throws IOException {
        report.addAll(branches.report());
        report.forEach(System.out::println);
        Files.write(
                Files.createDirectories(Path.of("target", "explorer"))
                        .resolve(getClass().getSimpleName() + ".txt"),
                report);
        for (PlantedBug bug : exploration.bugs) {
            assertThat(bug.sources()).as("the edits of \"%s\"", bug.name).isNotEmpty();
        }
        assertThat(exploration.bugs).as("planted bugs").hasSizeGreaterThanOrEqualTo(2);
        if (chosenWorld.isEmpty()) {
            Set<Event> absent = EnumSet.allOf(Event.class);
            absent.removeAll(possible);
            assertThat(absent)
                    .as("the events that no world has, for each of which Exploration.lacks must give a reason")
                    .containsExactlyInAnyOrderElementsOf(exploration.lacking);
        }
    }

    @TestFactory
    @Tag("long")
    @Tag("planted-bugs")
    Stream<DynamicTest> findsPlantedBugs(@TempDir Path scratch) {
        Exploration exploration = exploration();
        return exploration.bugs.stream()
                .filter(bug -> isChosen(bug.world))
                .map(bug ->
                        dynamicTest(bug.name, () -> find(exploration, bug, Files.createTempDirectory(scratch, "bug"))));
    }

    private static void find(Exploration exploration, PlantedBug bug, Path classes) throws Throwable {
        bug.compile(classes);
        WorldLoader loader = new WorldLoader((name, original) -> {
            Path planted = classes.resolve(name.replace('.', '/') + ".class");
            return Files.exists(planted) ? Files.readAllBytes(planted) : original;
        });
        int depth = exploration.searches.stream()
                .filter(it -> it.world().equals(bug.world))
                .findFirst()
                .orElseThrow()
                .depth();
        World world = loader.world(bug.world);
        List<Explorer.Finding> findings = new ArrayList<>();
        inWorld(loader, world, () -> {
            Explorer explorer = new Explorer(world, Set.of(), 1);
            explore(explorer, depth, RANDOM_SCHEDULES_FOR_A_BUG);
            findings.addAll(explorer.findings());
            assertThat(findings).as("failures after %s", explorer.summary()).isNotEmpty();
            System.out.printf(
                    "Planted \"%s\": %s by [%s] after %s%n",
                    bug.name, findings.get(0).violation(), findings.get(0).schedule(), explorer.summary());
        });
        assertThat(findings.get(0).schedule().size())
                .as(
                        "the events that the bug needs, without which it tests no search:%n%s",
                        findings.get(0).trace())
                .isPositive();
        World fixed = (World) bug.world;
        inWorld(
                fixed.getClass().getClassLoader(),
                fixed,
                () -> assertThat(Run.of(fixed, findings.get(0).schedule(), false, null).failure)
                        .as(
                                "the failure of [%s] without the bug",
                                findings.get(0).schedule())
                        .isNull());
    }

    /** Turns the log off, which would take most of the time. A trace tells what happened instead. */
    private static void inWorld(@Nullable ClassLoader loader, World world, Executable work) throws Throwable {
        Logger log = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
        Level level = log.getLevel();
        ClassLoader before = Thread.currentThread().getContextClassLoader();
        log.setLevel(Level.OFF);
        Thread.currentThread().setContextClassLoader(loader);
        try {
            work.execute();
        } finally {
            Thread.currentThread().setContextClassLoader(before);
            log.setLevel(level);
            world.tearDown();
        }
    }
}
