// The stream of events: fetch() instead of EventSource, which can't send a token.

import { request } from "./api.js";

const DEAF_MS = 45000; // the server says something at least every 15 s

// listen("group=mail", { event(kind, data), live(), lost(error) }) → { stop, retry }
export function listen(query, on) {
    let abort, last, timer, wait = 500, stopped = false;

    function take(block) {
        let kind = "message", data = "";
        for (const line of block.split("\n")) {
            const colon = line.indexOf(":"), name = line.slice(0, colon), value = line.slice(colon + 1).replace(/^ /, "");
            if (name === "id") last = value;
            else if (name === "event") kind = value;
            else if (name === "data") data += value;
        }
        if (data || kind === "lost") on.event(kind, data ? JSON.parse(data) : {});
    }

    async function read() {
        abort = new AbortController();
        const hangUp = () => abort.abort();
        let deaf = setTimeout(hangUp, DEAF_MS);
        try {
            const answer = await request("events?" + query, {
                signal: abort.signal,
                headers: { Accept: "text/event-stream", ...(last && { "Last-Event-ID": last }) },
            });
            const reader = answer.body.pipeThrough(new TextDecoderStream()).getReader();
            let rest = "";
            wait = 500;
            on.live();
            for (;;) {
                const { value, done } = await reader.read();
                if (done) throw new Error("the connection was closed");
                clearTimeout(deaf);
                deaf = setTimeout(hangUp, DEAF_MS);
                const blocks = (rest + value.replaceAll("\r", "")).split("\n\n");
                rest = blocks.pop();
                blocks.forEach(take);
            }
        } catch (error) {
            clearTimeout(deaf);
            if (stopped) return;
            on.lost(error);
            timer = setTimeout(read, wait);
            wait = Math.min(wait * 2, 10000);
        }
    }

    read();
    return {
        stop() { stopped = true; clearTimeout(timer); abort.abort(); },
        retry() { clearTimeout(timer); wait = 500; read(); },
    };
}
