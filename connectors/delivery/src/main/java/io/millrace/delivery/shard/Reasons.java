package io.millrace.delivery.shard;

import io.millrace.common.error.MillraceException;
import io.millrace.delivery.destination.TableException;
import io.millrace.delivery.format.Decoder;
import io.millrace.delivery.shard.RequestWriter.TryAgainException;
import io.millrace.objectstore.ObjectStoreException;
import io.millrace.workers.http.EndpointException;
import io.millrace.workers.http.HostException;

/** Turns failures into the text that statuses and logs show. */
public final class Reasons {

    private Reasons() {}

    /** Returns the message of an expected failure, and the class name with the message for any other. */
    public static String of(Throwable e) {
        return e instanceof ObjectStoreException
                        || e instanceof HostException
                        || e instanceof EndpointException
                        || e instanceof MillraceException
                        || e instanceof TableException
                        || e instanceof TryAgainException
                        || e instanceof Decoder.NotYetException
                ? String.valueOf(e.getMessage())
                : e.toString();
    }
}
