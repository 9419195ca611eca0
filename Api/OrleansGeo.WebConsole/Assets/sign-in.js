// Takes an API key, or gets a token from the identity provider by an authorization code with PKCE (RFC 7636). Nodes see only the token.
'use strict';
const provider = $('#provider');
const returnAddress = location.origin + location.pathname;

// The lists that a tab keeps can have values of rows, so they end with its key.
function signIn(key) {
  for (const name of ['requests', 'sql-history']) sessionStorage.removeItem(name);
  sessionStorage.setItem('key', key);
  page.dispatchEvent(new Event('signed-in'));
  load();
}

$('#sign-in').addEventListener('submit', ({ target: form }) => { signIn(form.elements.key.value.trim()); form.reset(); });
$('#sign-out').addEventListener('click', () => { sessionStorage.clear(); location.reload(); });

async function beginSignIn() {
  if (!isSecureContext) throw new Error('the console must be opened with https');
  const begun = { state: randomText(), verifier: randomText(), hash: location.hash };
  const digest = await crypto.subtle.digest('SHA-256', new TextEncoder().encode(begun.verifier));
  const target = new URL(provider.dataset.authorization);
  Object.entries({
    response_type: 'code', client_id: provider.dataset.client, scope: provider.dataset.scope, redirect_uri: returnAddress,
    state: begun.state, code_challenge: base64Url(new Uint8Array(digest)), code_challenge_method: 'S256',
  }).forEach(([name, value]) => target.searchParams.set(name, value));
  sessionStorage.setItem('sign-in', JSON.stringify(begun));
  location.assign(target);
}

async function endSignIn(answer) {
  const begun = JSON.parse(sessionStorage.getItem('sign-in'));
  sessionStorage.removeItem('sign-in');
  history.replaceState(null, '', returnAddress + (begun?.hash ?? ''));

  // Otherwise a link of another site could sign this tab in as another user.
  if (begun?.state !== answer.get('state')) throw new Error('it was not begun in this tab');
  if (!answer.has('code')) throw new Error(answer.get('error_description') ?? answer.get('error'));
  const response = await fetch(provider.dataset.token, {
    method: 'POST',
    body: new URLSearchParams({
      grant_type: 'authorization_code', code: answer.get('code'), code_verifier: begun.verifier,
      client_id: provider.dataset.client, redirect_uri: returnAddress,
    }),
    signal: AbortSignal.timeout(15000),
  });
  const tokens = await response.json();
  if (!tokens.access_token) throw new Error(tokens.error_description ?? tokens.error);
  signIn(tokens.access_token);
}

const signInFailed = error => showMessage(`The sign-in failed: ${error.message}`);
provider?.addEventListener('click', () => beginSignIn().catch(signInFailed));
if (provider && new URLSearchParams(location.search).has('state')) endSignIn(new URLSearchParams(location.search)).catch(signInFailed);
