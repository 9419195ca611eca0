namespace OrleansGeo.Cli.Requests;

/// <summary>An API key or a token, and the shell text that stands for it in a curl command.</summary>
/// <param name="Text">The key.</param>
/// <param name="Shell">Text that a shell expands to the key, so that no secret is printed; null if the user typed the key.</param>
internal sealed record ApiKey(string Text, string? Shell)
{
    /// <summary>Gets the key again from its file or command; null if it has neither.</summary>
    public Func<ApiKey>? Renew { get; init; }

    /// <summary>Returns whether a text can be sent as a key or token.</summary>
    public static bool IsValid(string text) => text.Length > 0 && text.All(static c => c is > ' ' and <= '~');
}

/// <summary>The nodes to call, in order of preference, and the API key to send.</summary>
internal sealed record Target(ImmutableArray<Uri> Nodes, ApiKey? Key)
{
    public const string DefaultNode = "http://localhost:7100";

    /// <summary>Reads the address of a node. The scheme may be missing, as for curl.</summary>
    public static Uri ParseNode(string text, string source)
    {
        var full = text.Contains("://", StringComparison.Ordinal) ? text : $"http://{text}";
        if (!Uri.TryCreate(full, UriKind.Absolute, out var node) || node is not { Scheme: "http" or "https", Query: "" })
        {
            throw CommandFailedException.Usage($"{source} must be an address such as {DefaultNode}, not '{text}'");
        }

        return node;
    }

    /// <summary>Reads a file that has an API key or a token as its only line.</summary>
    public static ApiKey ReadKey(string file)
    {
        try
        {
            var text = File.ReadAllText(file).Trim();
            if (!ApiKey.IsValid(text))
            {
                throw CommandFailedException.Usage($"the key file {file} must have one line with an API key");
            }

            return new(text, $"$(cat {CurlCommand.Quote(file)})") { Renew = () => ReadKey(file) };
        }
        catch (Exception failed) when (failed is IOException or UnauthorizedAccessException)
        {
            throw CommandFailedException.Usage($"the key file cannot be read: {failed.Message}");
        }
    }
}
