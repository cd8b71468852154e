package io.millrace.web;

import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpObject;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.millrace.common.concurrent.StallWatch;
import io.millrace.web.TransferMemory.Hold;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import java.util.ArrayList;
import java.util.List;

/** Connects HTTP exchanges to a {@link TransferMemory}: reports their progress, and ends those that stall. */
public final class HttpTransfers {

    private HttpTransfers() {}

    /** Returns a hold that lasts as long as the exchange. */
    public static Hold hold(TransferMemory memory, ServiceRequestContext exchange) {
        Hold hold = memory.hold(() -> exchange.eventLoop().execute(() -> end(exchange)));
        var unused = exchange.log().whenComplete().thenRun(hold::release);
        return hold;
    }

    /** A reset or an orderly close would wait behind the unread bytes of a full socket, and keep their memory. */
    private static void end(ServiceRequestContext exchange) {
        Channel channel = exchange.log().partial().channel();
        if (channel == null || exchange.log().isComplete()) {
            return;
        }
        ChannelHandlerContext socket = channel.pipeline().firstContext();
        if (exchange.sessionProtocol().isMultiplex() && channel.isWritable()) {
            exchange.cancel();
        } else if (socket != null) {
            var unused = socket.close();
        }
    }

    /** Returns a response that reports its progress. Its service must stream responses, and its body must be on the heap. */
    public static HttpResponse response(ResponseHeaders headers, HttpData body, Hold hold) {
        if (body.length() <= StallWatch.STEP_BYTES) {
            return HttpResponse.of(headers, body);
        }
        List<HttpObject> parts = new ArrayList<>(List.of(headers));
        parts.addAll(steps(body));
        return watched(HttpResponse.of(parts.toArray(HttpObject[]::new)), hold);
    }

    /** Reports the progress of a response. The server asks for each part when it has written the one before. */
    public static HttpResponse watched(HttpResponse response, Hold hold) {
        return response.peekData(part -> hold.moved(part.length()));
    }

    /** Divides data on the heap into parts whose progress can be seen, without copying it. */
    public static List<HttpData> steps(HttpData data) {
        if (data.length() <= StallWatch.STEP_BYTES) {
            return List.of(data);
        }
        ByteBuf all = Unpooled.unreleasableBuffer(data.byteBuf());
        List<HttpData> steps = new ArrayList<>();
        while (all.isReadable()) {
            steps.add(HttpData.wrap(all.readSlice(Math.min(all.readableBytes(), StallWatch.STEP_BYTES))));
        }
        return steps;
    }
}
