package io.millrace.delivery.shard;

import com.google.common.reflect.Reflection;
import io.millrace.delivery.destination.Output;
import io.millrace.delivery.destination.Recipient;
import io.millrace.delivery.destination.Route;
import io.millrace.delivery.destination.postgres.PostgresDestination;
import io.millrace.proto.api.v1.Delivery;
import io.millrace.proto.api.v1.HttpDestination;
import io.millrace.proto.api.v1.RecordFormat;
import io.millrace.testkit.LocalPostgres;
import io.millrace.testkit.explore.Call;
import io.millrace.testkit.explore.Exemption;
import io.millrace.testkit.explore.Run;
import io.millrace.testkit.explore.Violation;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Set;

/** A table in a real database, which rejects record 2 until it is repaired. Each transaction of the delivery passes a gate. */
final class ModelPostgres implements ModelDestination {

    private static final Set<String> TRANSACTIONS = Set.of("send", "findAccepted", "fence", "pass");
    private static final int BAD_RECORD = 2;

    private final Run run;
    private final SharedDatabase database;
    private final boolean isKeyed;
    private ModelSteps steps;
    private boolean rejects;
    private int latestChange = -1;

    ModelPostgres(Run run, SharedDatabase database, boolean isKeyed) {
        this.run = run;
        this.database = database;
        this.isKeyed = isKeyed;
    }

    @Override
    public void setUp(DeliveryWorld world) {
        steps = world.steps;
        database.sql("DELETE FROM t; DELETE FROM millrace_batches; UPDATE rejects SET numbers = '{}'");
        run.allow(Exemption.IN_BOTH_OUTPUTS_AFTER_RESTORE);
    }

    @Override
    public Route route(Delivery.Builder delivery) {
        Route real = database.routes.computeIfAbsent(delivery.getId(), key -> {
            delivery.getSchemaBuilder().setColumns("id int, n int");
            HttpDestination.Builder http = delivery.getSpecBuilder()
                    .setFormat(RecordFormat.FORMAT_JSON)
                    .getHttpBuilder()
                    .setUrl(database.url())
                    .setSizeMib(1)
                    .setFreshnessSeconds(900);
            http.getFailedBuilder().setBucket("lake");
            http.getPostgresBuilder()
                    .setName("t")
                    .setUser(LocalPostgres.USER)
                    .addAllKeyColumns(isKeyed ? List.of("id") : List.of());
            return new PostgresDestination().route(delivery.build(), "arn", LocalPostgres.PASSWORD);
        });
        return real.withOutput(new Output.Remote(
                gated(real.output().recipient().orElseThrow()), real.output().retryDuration()));
    }

    private Recipient gated(Recipient real) {
        return Reflection.newProxy(
                Recipient.class,
                (proxy, method, arguments) -> TRANSACTIONS.contains(method.getName())
                        ? run.call(
                                method.getName(),
                                Call.WRITE,
                                () -> transact(real, method, arguments),
                                ModelDestination::noResponse)
                        : method.invoke(real, arguments));
    }

    private Object transact(Recipient real, Method method, Object[] arguments) {
        boolean isLoad = method.getName().equals("send");
        if (isLoad && rejects != steps.rejects("load", BAD_RECORD, true)) {
            rejects = !rejects;
            database.sql("UPDATE rejects SET numbers = '{" + (rejects ? BAD_RECORD : "") + "}'");
        }
        try {
            Object result = method.invoke(real, arguments);
            if (isLoad) {
                loaded(rows());
            }
            return result;
        } catch (IllegalAccessException | InvocationTargetException e) {
            run.note(method.getName() + " fails: " + e.getCause());
            throw (RuntimeException) e.getCause();
        }
    }

    private void loaded(List<Integer> rows) {
        run.note("leaves the table with " + rows);
        if (isKeyed && !rows.isEmpty()) {
            if (rows.get(0) < latestChange) {
                run.violate(Violation.REORDERED, "change " + rows.get(0) + " has replaced " + latestChange);
            }
            latestChange = rows.get(0);
        }
    }

    private List<Integer> rows() {
        return database.sql("SELECT n FROM t ORDER BY n").stream()
                .map(Integer::valueOf)
                .toList();
    }

    @Override
    public List<Integer> arrived(ModelBucket bucket) {
        return rows();
    }

    @Override
    public boolean isKeyed() {
        return isKeyed;
    }

    @Override
    public String state() {
        return rows()
                + " "
                + database.sql("SELECT concat_ws(' ', id, delivery, first_record, rejected, last_record)"
                        + " FROM millrace_batches ORDER BY id");
    }
}
