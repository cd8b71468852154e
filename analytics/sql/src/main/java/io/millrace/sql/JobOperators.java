package io.millrace.sql;

import io.millrace.flink.sink.MillraceSink;
import io.millrace.flink.source.ExpressionGuard;
import io.millrace.flink.source.MillraceSource;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.flink.api.connector.source.Boundedness;
import org.apache.flink.api.dag.Transformation;
import org.apache.flink.configuration.ReadableConfig;
import org.apache.flink.configuration.StateBackendOptions;
import org.apache.flink.core.execution.JobStatusHook;
import org.apache.flink.runtime.jobgraph.OperatorID;
import org.apache.flink.streaming.api.graph.StreamGraph;
import org.apache.flink.streaming.api.graph.StreamGraphHasherV2;
import org.apache.flink.streaming.api.graph.StreamNode;
import org.apache.flink.streaming.api.operators.AbstractStreamOperatorFactory;
import org.apache.flink.streaming.api.transformations.SourceTransformation;
import org.apache.flink.streaming.runtime.operators.sink.CommitterOperatorFactory;
import org.apache.flink.streaming.runtime.operators.sink.SinkWriterOperatorFactory;
import org.apache.flink.table.api.config.TableConfigOptions;

/** The operators that Flink has planned for a statement, before they are submitted. */
final class JobOperators {
    private static final int MAX_LABEL_LENGTH = 200;
    private static final Pattern UNCOUNTED = Pattern.compile("TemporalSort\\(|IntervalJoin\\(.*isRowTime=true");

    private final StreamGraph graph;
    private final List<StreamNode> nodes;
    private final Map<Integer, Transformation<?>> transformations = new HashMap<>();
    private final Map<Integer, String> origins = new HashMap<>();
    private final ReadableConfig settings;

    enum Role {
        SOURCE,
        WRITER,
        COMMITTER,
        /** Has state for each key, as joins, windows and aggregates do. */
        KEYED,
        OTHER
    }

    /**
     * One operator.
     *
     * @param uid a label for a person, followed by a hash of everything that gives the state its meaning
     * @param formerUid its UID in the checkpoint from which the job starts
     * @param name Flink's name for it
     * @param positionalId the ID that Flink derives from its place in the graph if no operator has a UID
     */
    record Operator(Role role, String uid, String formerUid, String name, OperatorID positionalId) {
        OperatorID id() {
            return new OperatorID(StreamGraphHasherV2.generateUserSpecifiedHash(uid));
        }
    }

    JobOperators(StreamGraph graph, List<Transformation<?>> sinks, ReadableConfig settings) {
        this.graph = graph;
        this.settings = settings;
        nodes = graph.getStreamNodes().stream()
                .sorted(Comparator.comparingInt(StreamNode::getId))
                .toList();
        sinks.forEach(
                sink -> sink.getTransitivePredecessors().forEach(step -> transformations.put(step.getId(), step)));
    }

    /** Returns the part of a UID that is meant for a person. */
    static String label(String uid) {
        return uid.replaceFirst(" #[-0-9a-f]+/\\d+$", "");
    }

    /** Makes {@code on-bad-record} apply to the expressions that process the records of streams. */
    void guardExpressions() {
        for (StreamNode node : nodes) {
            if (isExpressions(node) && node.getOperatorFactory() instanceof AbstractStreamOperatorFactory<?> factory) {
                List<MillraceSource<?>> sources = upstream(node)
                        .<MillraceSource<?>>flatMap(input -> source(input).stream())
                        .toList();
                if (!sources.isEmpty()) {
                    node.setOperatorFactory(new ExpressionGuard<>(factory, sources));
                }
            }
        }
    }

    /** Returns what distinguishes each operator, in the order of the plan. */
    List<OperatorNumbers.Traits> traits() {
        return nodes.stream()
                .map(node -> new OperatorNumbers.Traits(
                        hash(identity(node)),
                        hash(role(node) == Role.KEYED ? targets(node).toString() : ""),
                        hash(
                                role(node) == Role.KEYED
                                        ? upstream(node).map(JobOperators::plan).collect(Collectors.joining())
                                        : "")))
                .toList();
    }

    /**
     * Gives each operator a UID, and finds the one under which a checkpoint has its state.
     *
     * @param earlier the numbers of the run that took the checkpoint
     */
    List<Operator> identify(OperatorNumbers earlier) {
        Map<Integer, byte[]> positional = new StreamGraphHasherV2().traverseStreamGraphAndGenerateHashes(graph);
        List<OperatorNumbers.Traits> traits = traits();
        OperatorNumbers present = OperatorNumbers.inOrder(traits);
        OperatorNumbers former = earlier.find(traits);
        List<Operator> operators = new ArrayList<>();
        for (StreamNode node : nodes) {
            String prefix = identity(node) + "/";
            String uid = prefix + present.entries().get(operators.size()).number();
            String formerUid = prefix + former.entries().get(operators.size()).number();
            graph.setTransformationUID(node.getId(), uid);
            operators.add(new Operator(
                    role(node), uid, formerUid, node.getOperatorName(), new OperatorID(positional.get(node.getId()))));
        }
        return operators;
    }

    /** Returns whether the job reads a stream without an end. */
    boolean isContinuous() {
        return nodes.stream()
                .flatMap(node -> source(node).stream())
                .anyMatch(source -> source.getBoundedness() != Boundedness.BOUNDED);
    }

    /** Returns whether the job appends to a stream as it reads, so that a second run would repeat the output of an unfinished one. */
    boolean appendsAsItReads() {
        // Flink does not plan VALUES as such a source.
        return nodes.stream()
                .filter(node -> node.getOperatorFactory() instanceof SinkWriterOperatorFactory<?, ?> factory
                        && factory.getSink() instanceof MillraceSink<?> sink
                        && !sink.replacesRows())
                .flatMap(this::upstream)
                .anyMatch(node -> transformations.get(node.getId()) instanceof SourceTransformation);
    }

    /** Returns whether an operator with state depends on watermarks other than those of the arrival time, which no row can be behind. */
    boolean mayDropLateRows() {
        return hasOwnWatermarks(nodes.stream());
    }

    /** Returns whether such an operator is one that has no metric for its late rows. */
    boolean mayDropUncountedRows() {
        return hasOwnWatermarks(
                nodes.stream().filter(node -> UNCOUNTED.matcher(plan(node)).lookingAt()));
    }

    private boolean hasOwnWatermarks(Stream<StreamNode> operators) {
        return operators
                .filter(node -> role(node) == Role.KEYED)
                .flatMap(this::upstream)
                .flatMap(node -> source(node).stream())
                .anyMatch(source -> !source.hasArrivalWatermarks());
    }

    /** Returns whether the operator with this UID reads a stream without an end. */
    boolean isUnboundedSource(String uid) {
        return nodes.stream()
                .filter(node -> uid.equals(node.getTransformationUID()))
                .flatMap(node -> source(node).stream())
                .anyMatch(source -> source.getBoundedness() != Boundedness.BOUNDED);
    }

    private String identity(StreamNode node) {
        String label = describe(node);
        return label.substring(0, Math.min(label.length(), MAX_LABEL_LENGTH)) + " #" + hash(meaning(node));
    }

    void observe(JobStatusHook hook) {
        graph.registerJobStatusHook(hook);
    }

    boolean keepsStateInMemory() {
        return backend().equals(StateBackendOptions.STATE_BACKEND.defaultValue());
    }

    private String backend() {
        return settings.get(StateBackendOptions.STATE_BACKEND).toLowerCase(Locale.ROOT);
    }

    private static boolean isExpressions(StreamNode node) {
        return node.getOperatorName().matches("(?s)Calc[\\[(].*");
    }

    private Role role(StreamNode node) {
        if (node.getInEdges().isEmpty()) {
            return Role.SOURCE;
        }
        if (node.getOperatorFactory() instanceof SinkWriterOperatorFactory) {
            return Role.WRITER;
        }
        if (node.getOperatorFactory() instanceof CommitterOperatorFactory) {
            return Role.COMMITTER;
        }
        return node.getStateKeySerializer() != null ? Role.KEYED : Role.OTHER;
    }

    private static String plan(StreamNode node) {
        return String.valueOf(node.getOperatorDescription()).replaceAll("\\[\\d+]:", "");
    }

    private String describe(StreamNode node) {
        String plan = plan(node);
        return switch (role(node)) {
            case SOURCE ->
                source(node)
                        .map(source -> "the read position in stream " + source.stream())
                        .orElse(plan);
            case WRITER -> "the writer of " + target(node);
            case COMMITTER ->
                "the last checkpoint's output to "
                        + target(inputs(node).findFirst().orElseThrow()) + ", which may not have been stored";
            case KEYED -> keepsStateInMemory() ? plan : plan + " with --state-on-disk";
            case OTHER -> isExpressions(node) ? "Calc" : plan;
        };
    }

    /** Filters and expressions may change. What an operator stores, and the state that has fed it, may not. */
    private String meaning(StreamNode node) {
        String description = describe(node);
        return switch (role(node)) {
            case SOURCE ->
                // Two scans of one stream can be at different positions, so they must not be confused.
                nodes.stream()
                                        .filter(other -> describe(other).equals(description))
                                        .count()
                                == 1
                        ? description
                        : description + typeOf(node) + targets(node);
            case WRITER, COMMITTER -> description;
            case KEYED ->
                description
                        + backend()
                        + (description.contains("Window") ? settings.get(TableConfigOptions.LOCAL_TIME_ZONE) : "")
                        + inputs(node)
                                .map(input -> typeOf(input) + origin(input))
                                .toList();
            case OTHER -> description + origin(node);
        };
    }

    /** Identifies the streams and the keyed operators from which a node's output comes. */
    private String origin(StreamNode node) {
        String known = origins.get(node.getId());
        if (known == null) {
            known = switch (role(node)) {
                case SOURCE -> describe(node);
                case KEYED -> hash(meaning(node));
                default -> inputs(node).map(this::origin).collect(Collectors.joining(","));
            };
            origins.put(node.getId(), known);
        }
        return known;
    }

    private String typeOf(StreamNode node) {
        Transformation<?> step = transformations.get(node.getId());
        return step == null ? "" : step.getOutputType().toString();
    }

    private Optional<MillraceSource<?>> source(StreamNode node) {
        return transformations.get(node.getId()) instanceof SourceTransformation<?, ?, ?> step
                        && step.getSource() instanceof MillraceSource<?> source
                ? Optional.of(source)
                : Optional.empty();
    }

    private static String target(StreamNode writer) {
        return writer.getOperatorFactory() instanceof SinkWriterOperatorFactory<?, ?> factory
                        && factory.getSink() instanceof MillraceSink<?> sink
                ? "stream " + sink.stream()
                : writer.getOperatorName().replaceAll("\\[\\d+]", "");
    }

    private List<String> targets(StreamNode source) {
        return nodes.stream()
                .filter(node -> role(node) == Role.WRITER && upstream(node).anyMatch(source::equals))
                .map(JobOperators::target)
                .sorted()
                .toList();
    }

    private Stream<StreamNode> inputs(StreamNode node) {
        return node.getInEdges().stream().map(graph::getSourceVertex);
    }

    private Stream<StreamNode> upstream(StreamNode node) {
        return inputs(node).flatMap(input -> Stream.concat(Stream.of(input), upstream(input)));
    }

    private static String hash(String text) {
        return UUID.nameUUIDFromBytes(text.getBytes(StandardCharsets.UTF_8)).toString();
    }
}
