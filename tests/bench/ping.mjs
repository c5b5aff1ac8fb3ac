// How soon batond answers: asks the control socket every 2 ms, and prints the median and the longest
// time, in ms.
//
//   node ping.mjs SOCKET SECONDS
import net from "node:net";

const [path, seconds] = process.argv.slice(2), took = [];
const socket = net.connect(path), end = performance.now() + 1000 * Number(seconds);
let asked;
const ask = () => { asked = performance.now(); socket.write("GET /healthz HTTP/1.1\r\n\r\n"); };

socket.on("connect", ask).on("data", () => {
    took.push(performance.now() - asked);
    if (performance.now() < end) setTimeout(ask, 2);
    else socket.end();
});
socket.on("close", () => {
    took.sort((a, b) => a - b);
    console.log(`${took[took.length >> 1].toFixed(1)} ${took.at(-1).toFixed(1)}`);
});
