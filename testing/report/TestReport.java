import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.xml.parsers.DocumentBuilderFactory;
import org.w3c.dom.Element;
import org.w3c.dom.NodeList;

/**
 * Sums up the test reports of a build: {@code java TestReport.java DIRECTORY START [--no-skips | --costs]}. It prints the slowest
 * classes, the skipped tests and the failed ones, and saves the time and result of every test in {@code target/tests.tsv}. With
 * {@code --costs}, it also names the classes that took much longer than {@code .ci/slow-tests} says.
 *
 * <p>START is a time such as 2026-01-31T12:00:00Z, and older reports are ignored. The exit status is 1 if a test failed, if none
 * passed, or if one was skipped despite {@code --no-skips}.
 */
public final class TestReport {
    private static final int SLOWEST_SHOWN = 25;
    private static final int MAX_DEPTH = 6;
    private static final int MAX_DETAIL_LINES = 12;
    /** The first class of a JVM pays for its start, and others may compete for the processors. */
    private static final int TOLERATED_SECONDS = 30;

    private enum Result {
        PASSED,
        SKIPPED,
        FAILED
    }

    private record TestClass(String name, double seconds) {}

    private record Test(String name, double seconds, Result result, String detail) {}

    private final List<TestClass> classes = new ArrayList<>();
    private final List<Test> tests = new ArrayList<>();

    public static void main(String[] args) throws Exception {
        Path root = Path.of(args[0]);
        TestReport report = new TestReport();
        for (Path file : find(root, Instant.parse(args[1]))) {
            report.add(DocumentBuilderFactory.newInstance()
                    .newDocumentBuilder()
                    .parse(file.toFile())
                    .getDocumentElement());
        }
        report.save(Files.createDirectories(root.resolve("target")).resolve("tests.tsv"));
        if (List.of(args).contains("--costs")) {
            report.printUnderestimated(Files.readAllLines(root.resolve(".ci/slow-tests")));
        }
        report.print();
        boolean isGood = report.with(Result.FAILED).isEmpty()
                && !report.with(Result.PASSED).isEmpty()
                && (report.with(Result.SKIPPED).isEmpty() || !List.of(args).contains("--no-skips"));
        System.exit(isGood ? 0 : 1);
    }

    private static List<Path> find(Path root, Instant start) throws IOException {
        try (Stream<Path> files = Files.find(
                root,
                MAX_DEPTH,
                (file, attributes) -> file.toString().matches(".*(surefire|failsafe)-reports.TEST-.*\\.xml")
                        && !attributes.lastModifiedTime().toInstant().isBefore(start))) {
            return files.sorted().toList();
        }
    }

    private void add(Element suite) {
        classes.add(new TestClass(suite.getAttribute("name"), seconds(suite)));
        elements(suite, "testcase").map(TestReport::test).forEach(tests::add);
    }

    private static Test test(Element test) {
        String name = test.getAttribute("classname") + "#" + test.getAttribute("name");
        Stream<Test> failed = Stream.concat(elements(test, "failure"), elements(test, "error"))
                .map(it -> new Test(name, seconds(test), Result.FAILED, it.getTextContent()));
        Stream<Test> skipped = elements(test, "skipped")
                .map(it -> new Test(name, 0, Result.SKIPPED, it.getAttribute("message") + it.getTextContent()));
        return Stream.concat(failed, skipped).findFirst().orElse(new Test(name, seconds(test), Result.PASSED, ""));
    }

    private static Stream<Element> elements(Element parent, String name) {
        NodeList nodes = parent.getElementsByTagName(name);
        return IntStream.range(0, nodes.getLength()).mapToObj(i -> (Element) nodes.item(i));
    }

    private static double seconds(Element element) {
        return Double.parseDouble("0" + element.getAttribute("time").replace(",", ""));
    }

    private List<Test> with(Result result) {
        return tests.stream().filter(test -> test.result() == result).toList();
    }

    private void save(Path file) throws IOException {
        Files.write(
                file,
                tests.stream()
                        .map(it -> it.name().replaceAll("\\s", " ") + "\t" + it.result() + "\t" + it.seconds())
                        .toList());
    }

    private void printUnderestimated(List<String> table) {
        for (TestClass test : classes) {
            String row = test.name().substring(test.name().lastIndexOf('.') + 1) + ", ";
            int recorded = table.stream()
                    .filter(line -> line.startsWith(row))
                    .mapToInt(line -> Integer.parseInt(line.substring(row.length())))
                    .sum();
            // A row would take the smoke test out of a plain build.
            if (test.seconds() > 2 * recorded + TOLERATED_SECONDS && !row.equals("SmokeIT, ")) {
                System.out.println("Record in .ci/slow-tests: " + row + Math.round(test.seconds()));
            }
        }
    }

    private void print() {
        double total = classes.stream().mapToDouble(TestClass::seconds).sum();
        System.out.printf(
                Locale.ROOT, "%d test classes took %.0f s in total. The slowest were:%n", classes.size(), total);
        classes.stream()
                .sorted(Comparator.comparingDouble(TestClass::seconds).reversed())
                .limit(SLOWEST_SHOWN)
                .forEach(it -> System.out.printf(Locale.ROOT, "%7.1f s  %s%n", it.seconds(), it.name()));
        with(Result.SKIPPED).forEach(test -> print(test, 1));
        with(Result.FAILED).forEach(test -> print(test, MAX_DETAIL_LINES));
        System.out.printf(
                Locale.ROOT,
                "%d passed, %d failed, %d skipped%n",
                with(Result.PASSED).size(),
                with(Result.FAILED).size(),
                with(Result.SKIPPED).size());
    }

    private static void print(Test test, int lines) {
        System.out.println(test.result() + " " + test.name());
        test.detail().strip().lines().limit(lines).forEach(line -> System.out.println("    " + line));
    }
}
