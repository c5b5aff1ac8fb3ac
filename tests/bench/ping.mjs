// Measures batond's response time: sends a request to the control socket every 2 ms, and prints the median and the
// maximum in ms.
//
//   node ping.mjs SOCKET SECONDS
import net from "node:net";

const [path, seconds] = process.argv.slice(2);
const took = [];
const socket = net.connect(path);
const end = performance.now() + 1000 * Number(seconds);
let sent_at;
const send_request = () => {
    sent_at = performance.now();
    socket.write("GET /healthz HTTP/1.1\r\n\r\n");
};

socket.on("connect", send_request).on("data", () => {
    took.push(performance.now() - sent_at);
    if (performance.now() < end) setTimeout(send_request, 2);
    else socket.end();
});
socket.on("close", () => {
    took.sort((a, b) => a - b);
    console.log(`${took[took.length >> 1].toFixed(1)} ${took.at(-1).toFixed(1)}`);
});
