package io.millrace.web;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.nio.charset.StandardCharsets;

/**
 * Keeps a connection at HTTP/1.1: an offer to go on with HTTP/2 becomes a header that means nothing. Java's own client makes that offer
 * with its first request, and now and then waits for ever for the answer of a server that takes it.
 */
final class NoUpgrade extends ChannelInboundHandlerAdapter {

    private static final byte[] OFFER = "\r\nupgrade:".getBytes(StandardCharsets.US_ASCII);
    private static final byte[] NOTHING = "\r\nignored:".getBytes(StandardCharsets.US_ASCII);

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        if (message instanceof ByteBuf bytes) {
            for (int at = bytes.readerIndex(); at <= bytes.writerIndex() - OFFER.length; at++) {
                if (isOffer(bytes, at)) {
                    bytes.setBytes(at, NOTHING);
                }
            }
        }
        context.fireChannelRead(message);
    }

    private static boolean isOffer(ByteBuf bytes, int at) {
        for (int i = 0; i < OFFER.length; i++) {
            if (Character.toLowerCase(bytes.getByte(at + i)) != OFFER[i]) {
                return false;
            }
        }
        return true;
    }
}
