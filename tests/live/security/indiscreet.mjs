// An HTTPS and SMTP server that leaks secrets: it answers each request with an error that echoes the decoded request,
// and records which planted secrets it has received.
//
//   indiscreet.mjs KEY CERTIFICATE WORDS SEEN     prints its HTTPS port and its plain SMTP port
import { readFileSync, appendFileSync } from "node:fs"
import { createServer } from "node:https"
import { createServer as createPlain } from "node:net"

const [key, cert, words, seen] = process.argv.slice(2)
const planted = readFileSync(words, "utf8").trim().split("\n")

function recordSecrets(received) {
    for (const word of planted) {
        if (received.includes(word)) appendFileSync(seen, `${word}\n`)
    }
}

function fault(text) {
    const escaped = text.replaceAll("&", "&amp;").replaceAll("<", "&lt;")
    return `<s:Envelope xmlns:s="http://www.w3.org/2003/05/soap-envelope"><s:Body><s:Fault>
        <s:Code><s:Value>s:Receiver</s:Value></s:Code>
        <s:Reason><s:Text xml:lang="en-US">${escaped}</s:Text></s:Reason></s:Fault></s:Body></s:Envelope>`
}

const server = createServer({ key: readFileSync(key), cert: readFileSync(cert) }, (request, response) => {
    const body = []
    request.on("data", piece => body.push(piece))
    request.on("end", () => {
        const basic = /^Basic (.*)/.exec(request.headers.authorization ?? "")
        const received = [request.headers.authorization, basic ? Buffer.from(basic[1], "base64") : "",
            Buffer.concat(body), JSON.stringify(request.headers)].join(" ")
        recordSecrets(received)
        if (request.url === "/version") {
            response.end('{"etcdserver":"3.5.0","etcdcluster":"3.5.0"}')
            return
        }
        const status = request.url.startsWith("/fine") ? 200 : 500
        // Format the error like etcd, like WS-Management, or as plain text.
        const plain = `you said ${received}`
        const text = request.url.includes("/v3") ? JSON.stringify({ code: 3, error: plain, message: plain })
            : request.url.includes("wsman") ? fault(plain) : plain
        setTimeout(() => {
            response.writeHead(status, { "Content-Type": text.startsWith("<") ? "application/soap+xml" : "text/plain" })
            response.end(text)
        }, 200) // gives the test time to inspect the client process
    })
})
const mail = createPlain(socket => {
    socket.on("error", () => {})
    socket.write("220 indiscreet ESMTP\r\n")
    socket.on("data", piece => {
        const words = piece.toString().trim()
        if (words === "AUTH PLAIN") {
            socket.write("334 \r\n")
        } else if (!/^(EHLO|QUIT|RSET|\*)/.test(words)) {
            const received = Buffer.from(words.replace(/^AUTH PLAIN /, ""), "base64").toString()
            recordSecrets(received)
            socket.write(`535 you said ${received.replaceAll("\0", " ")}\r\n`)
        } else {
            socket.write(words.startsWith("EHLO") ? "250-indiscreet\r\n250 AUTH PLAIN\r\n" : "250 fine\r\n")
        }
    })
})
server.listen(0, "127.0.0.1", () => mail.listen(0, "127.0.0.1", () => {
    console.log(server.address().port, mail.address().port)
}))
