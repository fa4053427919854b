import { EventEmitter } from 'node:events';
import { isIP, type Socket } from 'node:net';
import { unescape } from 'node:querystring';
import { createSecureContext, type SecureContext } from 'node:tls';
import { systemClock } from '../clock/clock.ts';
import { messageOf, SpiffeError } from '../errors/spiffe-error.ts';
import { bareHost, hostAndPort } from '../text/host-port.ts';
import { systemRoots } from '../x509/system-roots.ts';

/** Shorter than the request timeout, so that the error names the proxy. */
const tunnelMs = 8_000;

let last: { readonly roots: readonly string[]; readonly context: SecureContext } | undefined;

/** Returns a cached TLS context with the system roots, which take some ten milliseconds to load. */
export function hostContext(): SecureContext {
  const roots = systemRoots();
  if (last?.roots !== roots) last = { roots, context: createSecureContext({ ca: [...roots] }) };
  return last.context;
}

/** Opens a CONNECT tunnel (RFC 9110 §9.3.6). Throws UNAVAILABLE. */
export async function tunnel(proxy: URL, host: string, port: number): Promise<Socket> {
  const { HttpsProxyAgent } = await import('https-proxy-agent');
  const timeout = new AbortController();
  const cancel = systemClock.after(tunnelMs, () => timeout.abort());
  // The password goes into a header, because the library's debug log prints the URL.
  const agent = new HttpsProxyAgent(proxy.origin, {
    headers: proxyLogin(proxy),
    signal: timeout.signal,
    ...(proxy.protocol === 'https:' && { secureContext: hostContext() }),
  });
  let status = 0;
  // Stands in for the request, on which the library only emits and awaits events.
  const events = new EventEmitter().on('proxyConnect', ({ statusCode }: { statusCode: number }) => {
    status = statusCode;
  });
  try {
    // Callers add TLS themselves: the library would verify an IP address against the proxy's name.
    const socket = await agent.connect(events as never, {
      host,
      port,
      secureEndpoint: false,
    });
    if (status !== 200) throw new Error(`status ${status}`);
    return socket;
  } catch (cause) {
    const reason = timeout.signal.aborted ? 'no answer in time' : messageOf(cause);
    const text = `the proxy ${proxy.host} failed to connect to ${hostAndPort(host, port)}: ${reason}`;
    // `$retryable` makes the AWS SDK retry.
    throw Object.assign(new SpiffeError('UNAVAILABLE', text), { $retryable: {} });
  } finally {
    cancel();
  }
}

/** Returns the header that carries the user and password in a proxy's URL, if it has any. */
export function proxyLogin({ username, password }: URL): Record<string, string> {
  const login = Buffer.from(unescape(`${username}:${password}`)).toString('base64');
  return username === '' ? {} : { 'proxy-authorization': `Basic ${login}` };
}

/** Returns the options of a request to an HTTPS proxy. Node would verify it against the Host header, which names the target. */
export function tlsToProxy({ hostname }: URL) {
  const servername = isIP(bareHost(hostname)) === 0 ? hostname : '';
  return { agent: false, servername, secureContext: hostContext() };
}
