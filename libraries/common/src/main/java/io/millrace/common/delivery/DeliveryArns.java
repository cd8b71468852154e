package io.millrace.common.delivery;

import io.millrace.proto.api.v1.Delivery;

/**
 * Names of deliveries in AWS' APIs.
 *
 * @param region as ARNs have it
 * @param account twelve digits
 */
public record DeliveryArns(String region, String account) {

    /** Of a channel of the Kinesis API, by the delivery's id. */
    public String channel(String id) {
        return "arn:aws:kinesis:" + region + ":" + account + ":channel/" + id;
    }

    /** Of a delivery stream of the Firehose API, by the delivery's name. */
    public String deliveryStream(String name) {
        return "arn:aws:firehose:" + region + ":" + account + ":deliverystream/" + name;
    }

    /** In the API that the delivery was made over. */
    public String of(Delivery delivery) {
        return delivery.getSpec().hasDeliveryStream() ? deliveryStream(delivery.getName()) : channel(delivery.getId());
    }
}
