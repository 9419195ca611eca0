using System.CommandLine;
using OrleansGeo.Cli.Profiles;
using OrleansGeo.Cli.Requests;

namespace OrleansGeo.Cli.Commands;

/// <summary>The options that every command accepts.</summary>
internal sealed class GlobalOptions(CliHost host)
{
    private readonly Option<string[]> _urls = new("--url")
    {
        Description = "address of a node or load balancer, also several; the first one that answers is used. "
            + $"By default GEO_URL, the profile, or {Target.DefaultNode}",
        HelpName = "URL",
        Recursive = true,
    };

    private readonly Option<string?> _key = new("--key")
    {
        Description = "API key or token; by default that of the profile, or GEO_KEY",
        HelpName = "KEY",
        Recursive = true,
    };

    private readonly Option<string?> _profile = new("--profile")
    {
        Description = "use this profile, as 'geo profile list' shows it",
        HelpName = "NAME",
        Recursive = true,
    };

    private readonly Option<string> _output = new("--output", "-o")
    {
        Description = "text: tables for people; json: the answer of the node, unchanged",
        DefaultValueFactory = static _ => "text",
        Recursive = true,
    };

    private readonly Option<bool> _curl = new("--curl")
    {
        Description = "print the request as a curl command instead of sending it",
        Recursive = true,
    };

    private readonly Option<bool> _verbose = new("--verbose", "-v")
    {
        Description = "say which node answered, and how many round trips between regions that took",
        Recursive = true,
    };

    /// <summary>Adds the options to the root command, and so to all commands.</summary>
    public void AddTo(Command root)
    {
        _output.AcceptOnlyFromAmong("text", "json");
        root.Add(_urls);
        root.Add(_key);
        root.Add(_profile);
        root.Add(_output);
        root.Add(_curl);
        root.Add(_verbose);
    }

    public bool IsJson(ParseResult parsed) => parsed.GetValue(_output) == "json";

    public bool IsCurl(ParseResult parsed) => parsed.GetValue(_curl);

    public bool IsVerbose(ParseResult parsed) => parsed.GetValue(_verbose);

    /// <summary>The addresses that are given with <c>--url</c>.</summary>
    public ImmutableArray<string> UrlsOf(ParseResult parsed) => [.. parsed.GetValue(_urls) ?? []];

    /// <summary>Returns the nodes to call and the key. The key of a profile is sent only to the nodes of the profile.</summary>
    public Target TargetOf(ParseResult parsed)
    {
        var key = parsed.GetValue(_key) is { Length: > 0 } typed ? new ApiKey(typed, null) : null;
        var set = key ?? (host.Variable("GEO_KEY") is { Length: > 0 } variable ? new ApiKey(variable, "$GEO_KEY") : null);
        var urls = UrlsOf(parsed);
        if (!urls.IsEmpty)
        {
            return Of(urls, "--url", set);
        }

        var named = parsed.GetValue(_profile);
        var listed = (host.Variable("GEO_URL") ?? "").Split([' ', ','], StringSplitOptions.RemoveEmptyEntries);
        if (named is null && listed.Length > 0)
        {
            return Of(listed, "GEO_URL", set);
        }

        var profiles = ProfileFile.Read(host);
        if ((named ?? profiles.Current) is not { } name || name == ProfileFile.NoProfile)
        {
            return Of([Target.DefaultNode], "", set);
        }

        var profile = profiles.Find(name);
        return Of(profile.Urls, $"the profile {name}", key ?? profile.GetKey() ?? set);
    }

    private static Target Of(IEnumerable<string> urls, string source, ApiKey? key) =>
        new([.. urls.Select(url => Target.ParseNode(url, source))], key);
}
