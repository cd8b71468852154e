package io.millrace.delivery.shard;

import com.google.common.reflect.Reflection;
import io.millrace.delivery.name.ReceiptNames;
import io.millrace.delivery.sink.Stores;
import io.millrace.objectstore.GatedBucket;
import io.millrace.objectstore.ObjectStore;
import io.millrace.objectstore.ObjectStoreException;
import io.millrace.objectstore.Problem;
import io.millrace.testkit.explore.Oracle;
import io.millrace.testkit.explore.Run;
import java.lang.reflect.InvocationTargetException;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.stream.Collectors;

/** The bucket of a {@link DeliveryWorld}. Delivered files are below {@code data/}, and a table's below {@code shop}. */
final class ModelBucket implements Stores {

    private static final String FILES = "data/";

    private final Run run;
    private final Oracle<Integer> oracle;
    private final NavigableMap<String, byte[]> objects;
    private final ObjectStore store;
    private boolean deniesErrors;

    ModelBucket(Run run, Oracle<Integer> oracle, NavigableMap<String, byte[]> objects) {
        this.run = run;
        this.oracle = oracle;
        this.objects = objects;
        GatedBucket gated = new GatedBucket(run, objects, this::changed);
        store = Reflection.newProxy(ObjectStore.class, (proxy, method, arguments) -> {
            if (deniesErrors && method.getName().equals("write") && isBelowErrors((String) arguments[0])) {
                throw new ObjectStoreException(Problem.DENIED, "access is denied", null);
            }
            try {
                return method.invoke(gated, arguments);
            } catch (InvocationTargetException e) {
                throw e.getCause();
            }
        });
    }

    private static boolean isBelowErrors(String key) {
        return !key.startsWith(FILES) && !key.startsWith("shop");
    }

    /** Sets whether the delivery's role lacks the permission to write below the error prefix. */
    void denyErrors(boolean denies) {
        deniesErrors = denies;
    }

    private void changed(String key) {
        byte[] bytes = objects.get(key);
        if (bytes != null && key.startsWith(FILES)) {
            oracle.observed(Numbers.in(bytes));
        }
        if (bytes != null && !key.startsWith("shop")) {
            run.note("  with the records " + Numbers.in(bytes) + " and the errors " + Numbers.inErrors(bytes));
        }
    }

    List<Integer> inFiles() {
        return objects.entrySet().stream()
                .filter(it -> it.getKey().startsWith(FILES))
                .flatMap(it -> Numbers.in(it.getValue()).stream())
                .toList();
    }

    /** As in query engines, names that begin with a dot are hidden. */
    private static boolean isErrorFile(String key) {
        return isBelowErrors(key) && !key.startsWith(".") && !key.contains("/.");
    }

    boolean hasErrorFiles() {
        return objects.keySet().stream().anyMatch(ModelBucket::isErrorFile);
    }

    List<Integer> inErrors() {
        return objects.entrySet().stream()
                .filter(it -> isErrorFile(it.getKey()))
                .map(Map.Entry::getValue)
                .flatMap(it -> Numbers.inErrors(it).stream())
                .toList();
    }

    /** Deletes the receipts of an error file, as its user can, and returns the file's records. */
    List<Integer> deleteReceipts(String file) {
        objects.keySet().removeIf(key -> key.startsWith(ReceiptNames.folder(file)));
        return Numbers.inErrors(objects.get(file));
    }

    @Override
    public ObjectStore sink(String name) {
        return store;
    }

    @Override
    public String location(String name) {
        return "s3://" + name;
    }

    @Override
    public Located locate(String uri) {
        return new Located(store, uri.substring(TestLake.BUCKET.length()));
    }

    @Override
    public String toString() {
        return objects.entrySet().stream()
                .map(it -> it.getKey() + "=" + Arrays.hashCode(it.getValue()))
                .collect(Collectors.joining(",", deniesErrors + " ", ""));
    }
}
