package io.millrace.access.service;

import static io.millrace.access.service.Call.call;

import io.millrace.access.service.PublicService.Handler;
import io.millrace.proto.api.v1.DeliveryErrorServiceGrpc;
import java.util.List;

/** Declares DeliveryErrorService: the records that a delivery could not deliver. */
final class DeliveryErrorActions {

    static final PublicService SERVICE = new PublicService(
            DeliveryErrorServiceGrpc.getServiceDescriptor(),
            Handler.EVERY_SERVER,
            call(DeliveryErrorServiceGrpc.getRetryErrorsMethod(), Effect.READS)
                    .needs("millrace:RetryDeliveryErrors", (it, names) -> names.delivery(it.getName()))
                    .needsComputed(
                            List.of(IndirectPermissions.READ_SOURCE),
                            (it, names) -> IndirectPermissions.readSourceOf(it.getName(), names))
                    .logs("name !after"),
            // Error messages may quote records.
            call(DeliveryErrorServiceGrpc.getListErrorsMethod(), Effect.READS)
                    .needs("millrace:ListDeliveryErrors", (it, names) -> names.delivery(it.getName()))
                    .needsComputed(
                            List.of(IndirectPermissions.READ_SOURCE),
                            (it, names) -> IndirectPermissions.readSourceOf(it.getName(), names))
                    .logs("name")
                    .routine());

    private DeliveryErrorActions() {}
}
