namespace OrleansGeo.Api.Access.Tokens;

/// <summary>The values with which a browser gets a token: by an authorization code with PKCE (RFC 7636).</summary>
/// <param name="Authorization">The page of the identity provider that signs the user in.</param>
/// <param name="Token">The address that exchanges the code for a token.</param>
/// <param name="Client">The id under which the console is registered there.</param>
/// <param name="Scope">The scopes to ask for.</param>
internal sealed record ConsoleSignIn(Uri Authorization, Uri Token, string Client, string Scope);

/// <summary>A host with this service lets users of the console sign in at the identity provider.</summary>
internal interface IConsoleSignIn
{
    /// <summary>Returns the values; null while the identity provider has never answered.</summary>
    ValueTask<ConsoleSignIn?> FindAsync(CancellationToken cancellation);
}
