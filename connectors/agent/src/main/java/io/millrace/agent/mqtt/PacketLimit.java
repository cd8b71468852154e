package io.millrace.agent.mqtt;

import com.hivemq.client.internal.mqtt.MqttClientConnectionConfig;
import com.hivemq.client.internal.mqtt.codec.decoder.MqttDecoder;
import com.hivemq.client.mqtt.MqttClientConfig;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;

/**
 * Stops reading from a connection before a message exhausts the memory. The client library's own limit cannot be used, because it
 * announces that to the broker, which then discards larger messages. Confined to the connection's thread.
 */
final class PacketLimit extends ChannelInboundHandlerAdapter {

    private final long maxBytes;
    private final Runnable exceeded;
    private long bytes;
    private boolean isExceeded;

    PacketLimit(long maxBytes, Runnable exceeded) {
        this.maxBytes = maxBytes;
        this.exceeded = exceeded;
    }

    /** Applies the limit to a client that has just connected. */
    void guard(MqttClientConfig client) {
        ((MqttClientConnectionConfig) client.getConnectionConfig().orElseThrow())
                .getChannel()
                .pipeline()
                .addBefore(MqttDecoder.NAME, null, this);
    }

    /** Notes that a message is complete. */
    void reset() {
        bytes = 0;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        ByteBuf data = (ByteBuf) message;
        if (bytes <= maxBytes) {
            bytes += data.readableBytes();
            context.fireChannelRead(data);
            return;
        }
        data.release();
        if (!isExceeded) {
            isExceeded = true;
            // The connection stays open, so that the earlier messages can be acknowledged.
            context.channel().config().setAutoRead(false);
            exceeded.run();
        }
    }

    /** The decoder would ask for the rest of the message. */
    @Override
    public void channelReadComplete(ChannelHandlerContext context) {
        if (!isExceeded) {
            context.fireChannelReadComplete();
        }
    }
}
