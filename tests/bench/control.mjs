// Opens many event streams to a running batond, and every second opens or closes a port that its groups probe. On
// SIGTERM it prints the number of streams, and the average number of events per stream since SIGUSR1.
//
//   TOKEN=… node control.mjs API_PORT PORT STREAMS
import https from "node:https";
import net from "node:net";

const [api, port, count] = process.argv.slice(2).map(Number);
let events = 0, open = 0;

const server = net.createServer(socket => socket.on("error", () => {}).end());
let listens = false;
setInterval(() => {
    listens = !listens;
    if (listens) server.listen(port, "127.0.0.1");
    else server.close();
}, 1000);

// The streams are opened one after the other, because batond limits the time until a request has arrived.
function open_next_stream() {
    if (open === count) return;
    https.get({
        host: "127.0.0.1", port: api, path: "/v1/events", rejectUnauthorized: false, agent: false,
        headers: { Authorization: `Bearer ${process.env.TOKEN}` },
    }, response => {
        open++;
        open_next_stream();
        response.on("data", part => {
            for (let at = part.indexOf("\nevent: "); at >= 0; at = part.indexOf("\nevent: ", at + 8)) events++;
        });
    }).on("error", error => {
        console.error(String(error));
        process.exit(1);
    });
}
open_next_stream();

process.on("SIGUSR1", () => { events = 0; });
process.on("SIGTERM", () => {
    console.log(`${open} ${count > 0 ? Math.round(events / count) : 0}`);
    process.exit(0);
});
