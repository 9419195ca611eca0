// Sends requests to the node. Every write of the console goes through sendOnce.
'use strict';
const READ_TIMEOUT_MS = 15000;

// The node gives up after at most a minute, and its answer says more than a timeout of the browser.
const WRITE_TIMEOUT_MS = 70000;

const base64Url = bytes => btoa(String.fromCharCode(...bytes)).replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '');
const randomText = () => base64Url(crypto.getRandomValues(new Uint8Array(32)));
const urlOf = path => new URL(path.replace(/^\//, ''), document.baseURI);

// Reads JSON without rounding its numbers.
const exact = text =>
  JSON.parse(text, (_, value, at) => typeof value === 'number' && JSON.rawJSON && at ? JSON.rawJSON(at.source) : value);

// Browsers resolve the segments . and .. even if they are percent-encoded. The request would then reach another row, or its table.
function call(path, { headers, ...options } = {}) {
  if (/\/(\.|%2e){1,2}(\/|$)/i.test(path.split('?')[0])) throw new Error(`A browser cannot send the path ${path}.`);
  const key = sessionStorage.getItem('key');
  return fetch(urlOf(path), { ...options, headers: { ...key && { Authorization: `Bearer ${key}` }, ...headers } });
}

const contentOf = response => response.headers.get('Content-Type')?.includes('json') ? response.json() : response.text();
const withJson = (body, headers) => ({ ...body !== undefined && { 'Content-Type': 'application/json' }, ...headers });

// Sends a request that may be repeated without harm. It throws if no node answers.
async function ask(method, path, body, headers) {
  const response = await call(path, {
    method, headers: withJson(body, headers), body: JSON.stringify(body), signal: AbortSignal.timeout(READ_TIMEOUT_MS),
  });
  return { response, content: await contentOf(response) };
}

// --- writes -------------------------------------------------------------------------------------------------------------

// The idempotency key of each write that is running or whose outcome is unknown, by the identity of the write.
const unsettled = new Map();

// An import that a fault has stopped keeps the rows that it has written.
const isUnknown = problem => [500, 502, 504].includes(problem.status) || problem.code === 'idempotency-in-flight'
  || (!!problem.retryable && problem.facts?.written !== undefined);

// Most refusals of a retry say nothing about the first attempt. These are the outcome of all attempts.
const isFinal = problem => problem.facts?.recorded || problem.status === 412 || (problem.status === 409 && !problem.retryable);

// Sends a write with an idempotency key. If its outcome stays unknown, the same write gets the same key again, and takes effect once.
//   identity  a string that is the same only for the same write; null to send no key, for an endpoint that does not honour one
//   read      returns { content } or { problem } for a response, for an endpoint that can fail with the status 200
// Returns the response, its content or the problem, and whether the write may have taken effect in spite of that problem.
async function sendOnce({ method, path, headers, body, identity, timeoutMs = WRITE_TIMEOUT_MS, read = readAnswer }) {
  const earlier = unsettled.get(identity), key = identity === null ? null : earlier ?? randomText();
  if (key) unsettled.set(identity, key);
  let response, answer;
  try {
    response = await call(path, {
      method, body, headers: { ...headers, ...key && { 'Idempotency-Key': key } },
      signal: timeoutMs === Infinity ? null : AbortSignal.timeout(timeoutMs),
    });
    answer = await read(response);
  } catch {
    answer = { problem: { status: 504, detail: 'No node answered.' } };
  }
  const { problem } = answer, isUnsettled = !!problem && (isUnknown(problem) || (!!earlier && !isFinal(problem)));
  if (!isUnsettled) unsettled.delete(identity);
  return { response, ...answer, isUnsettled };
}

// A proxy may answer with a page of its own instead of a problem.
async function readAnswer(response, read = contentOf) {
  if (response.ok) return { content: await read(response) };
  const content = await contentOf(response), { status } = response;
  return { problem: { detail: `The request failed with the status ${status}.`, ...typeof content === 'object' && content, status } };
}

// --- costs --------------------------------------------------------------------------------------------------------------

// What a request cost, from its Geo-Rtt header: "2;ms=150.1;path=a>b,a>b".
function paid(rtt) {
  const [, trips, ms, path] = /^(\d+);ms=([\d.]+)(?:;path=(.*))?/.exec(rtt ?? '') ?? [];
  return trips && { trips: many(+trips, 'round trip'), ms: +ms, path: path?.split(',') ?? [] };
}

function cost(response) {
  const cost = paid(response.headers.get('Geo-Rtt'));
  return cost ? ` ${cost.trips}, ${Math.round(cost.ms)} ms${cost.path.length ? ` (${arrows(cost.path)})` : ''}` : '';
}

// "a → b ×2" for two round trips in a row.
const arrows = path => path.reduce((runs, trip) => {
  if (runs.at(-1)?.trip === trip) runs.at(-1).times++; else runs.push({ trip, times: 1 });
  return runs;
}, []).map(({ trip, times }) => trip.replace('>', ' → ') + (times > 1 ? ` ×${times}` : '')).join(', ');
