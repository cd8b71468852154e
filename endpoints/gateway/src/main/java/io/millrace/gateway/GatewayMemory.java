package io.millrace.gateway;

import io.millrace.common.concurrent.Pressures;
import io.millrace.common.concurrent.StallWatch;
import io.millrace.web.TransferMemory;

/**
 * The memory of a gateway's transfers.
 *
 * @param requests for bodies, until they are answered; beyond it, requests get HTTP 503
 * @param responses for unsent responses and events. The source of records must consult it, because a response that exists is always sent.
 * @param pressures is told when a limit of the gateway is reached
 */
public record GatewayMemory(TransferMemory requests, TransferMemory responses, Pressures pressures) {

    public static GatewayMemory of(GatewaySettings.Limits limits, StallWatch stalls) {
        return new GatewayMemory(
                new TransferMemory(limits.maxBytesInFlight(), stalls),
                new TransferMemory(limits.maxBytesInFlight(), stalls),
                stalls.pressures());
    }

    /** Returns the bytes that both hold. */
    public long held() {
        return requests.held() + responses.held();
    }
}
