package io.millrace.controller.memory;

import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.lang.ref.Reference;
import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;

/** Measures the objects that a root keeps alive, with the real layout of this JVM. Other threads and the collector do not affect it. */
public final class RetainedHeap {

    /** Objects that belong to the process or to the test's surroundings. */
    private static final Pattern SHARED = Pattern.compile(
            "java.lang.(Class|Thread|Module)|.*ClassLoader|(ch.qos|io.grpc|sun.nio)[.].*"
                    + "|com.google.protobuf.Descriptors.*|.*[.](SimulatedEnvironment|ControllerCluster|FakeMetadataLogs|MapMakerInternalMap)");

    private static final int HEADER = 12;
    private static final int ARRAY_HEADER = 16;
    private static final Map<Class<?>, Integer> WIDTHS =
            Map.of(long.class, 8, double.class, 8, short.class, 2, char.class, 2, byte.class, 1, boolean.class, 1);

    private final MethodHandle offsetOf = unsafe("objectFieldOffset", long.class, Field.class);
    private final MethodHandle referenceAt = unsafe("getReference", Object.class, Object.class, long.class);
    private final Map<Class<?>, Shape> shapes = new HashMap<>();
    private final Map<String, Long> bytesByClass = new TreeMap<>();

    private record Shape(long bytes, List<Long> references) {}

    private RetainedHeap() {}

    public static long bytes(Object root) {
        return byClass(root).values().stream().mapToLong(Long::longValue).sum();
    }

    public static Map<String, Long> byClass(Object root) {
        RetainedHeap heap = new RetainedHeap();
        try {
            heap.walk(root);
        } catch (Throwable e) {
            throw new IllegalStateException("cannot walk the heap", e);
        }
        return heap.bytesByClass;
    }

    private void walk(Object root) throws Throwable {
        Set<Object> seen = Collections.newSetFromMap(new IdentityHashMap<>());
        Deque<Object> waiting = new ArrayDeque<>(List.of(root));
        while (!waiting.isEmpty()) {
            Object next = waiting.removeLast();
            if (!seen.add(next)) {
                continue;
            }
            Class<?> type = next.getClass();
            Shape shape = type.isArray()
                    ? new Shape(ARRAY_HEADER + (long) Array.getLength(next) * width(type.getComponentType()), List.of())
                    : shape(type);
            bytesByClass.merge(type.getName(), (shape.bytes() + 7) / 8 * 8, Long::sum);
            if (next instanceof Object[] elements) {
                Arrays.stream(elements).filter(Objects::nonNull).forEach(waiting::add);
            }
            for (long offset : shape.references()) {
                Object value = (Object) referenceAt.invokeExact(next, offset);
                if (value != null) {
                    waiting.add(value);
                }
            }
        }
    }

    private Shape shape(Class<?> type) throws Throwable {
        Shape known = shapes.get(type);
        if (known != null) {
            return known;
        }
        long bytes = HEADER;
        List<Long> references = new ArrayList<>();
        boolean shared = SHARED.matcher(type.getName()).matches();
        for (Class<?> owner = type;
                !shared && owner != null && owner != Reference.class;
                owner = owner.getSuperclass()) {
            for (Field field : owner.getDeclaredFields()) {
                if (!Modifier.isStatic(field.getModifiers())) {
                    long offset = (long) offsetOf.invokeExact(field);
                    bytes = Math.max(bytes, offset + width(field.getType()));
                    if (!field.getType().isPrimitive()) {
                        references.add(offset);
                    }
                }
            }
        }
        Shape shape = new Shape(bytes, references);
        shapes.put(type, shape);
        return shape;
    }

    private static int width(Class<?> type) {
        return WIDTHS.getOrDefault(type, Integer.BYTES);
    }

    /** Reflection cannot read the fields of the JDK's collections. The JVMs of tests open this package. */
    private static MethodHandle unsafe(String method, Class<?> result, Class<?>... parameters) {
        try {
            Class<?> type = Class.forName("jdk.internal.misc.Unsafe");
            return MethodHandles.privateLookupIn(type, MethodHandles.lookup())
                    .findVirtual(type, method, MethodType.methodType(result, parameters))
                    .bindTo(type.getMethod("getUnsafe").invoke(null));
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("run the test with --add-opens=java.base/jdk.internal.misc=ALL-UNNAMED", e);
        }
    }
}
