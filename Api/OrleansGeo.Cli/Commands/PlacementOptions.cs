using System.CommandLine;
using System.Text.Json;
using OrleansGeo.Cli.Printing;
using OrleansGeo.Cli.Requests;

namespace OrleansGeo.Cli.Commands;

/// <summary>The options for the locality and the survival goal of a table.</summary>
internal sealed class PlacementOptions
{
    private const string Regional = "regional";

    private readonly Option<string?> _locality = CommandFactory.Text(
        "--locality", "LOCALITY", "where rows live: regional, global, regional-by-row, or the locality in JSON as in docs/rest.md");

    private readonly Option<string?> _home = CommandFactory.Text(
        "--home", "REGION", "the home region of a regional table; by default the primary region of the database");

    private readonly Option<string?> _survive = CommandFactory.Choice(
        "--survive", "what the table survives: the loss of any zone or region; default: as its database", "zone", "region", "default");

    private readonly Option<string[]?> _failover =
        TableCommands.List("--failover", "the regions that lead when the home region is lost, in order", "REGIONS");

    public PlacementOptions() => _locality.CompletionSources.Add(Regional, "global", "regional-by-row");

    /// <summary>All options, to add to a command.</summary>
    public IEnumerable<Symbol> All => [_locality, _home, _survive, _failover];

    /// <summary>Returns the members of the options that are given.</summary>
    public (string, object?)[] MembersOf(CliSession session) =>
    [
        ("locality", LocalityOf(session.Get(_locality), session.Get(_home))),
        ("survive", JsonText.NullIf(session.Get(_survive), "default")), ("failover", JsonText.Optional(session.Get(_failover))),
    ];

    /// <summary>Describes the locality of a table.</summary>
    public static string Describe(JsonElement table)
    {
        var locality = table.GetProperty("locality");
        var type = locality.Text("type");
        return type switch
        {
            Regional => $"{type} in {locality.Text("region")}",
            "global" when locality.Has("except") => $"{type} except {locality.Text("except")}",
            "regional-by-row" when locality.TryGetProperty("follows", out var parent) =>
                $"{type}, column {locality.Text("column")}, follows {parent.Text("table")} ({parent.Text("columns")})",
            "regional-by-row" => $"{type}, column {locality.Text("column")}, rehome {locality.Text("rehome")}",
            _ => type,
        };
    }

    private static object? LocalityOf(string? locality, string? home)
    {
        if (home is not null && locality is not (null or Regional))
        {
            throw CommandFailedException.Usage("--home is for regional tables only");
        }

        if (locality is not ['{', ..])
        {
            return locality is null && home is null ? null : JsonText.Object(("type", locality ?? Regional), ("region", home));
        }

        try
        {
            return JsonElement.Parse(locality);
        }
        catch (JsonException wrong)
        {
            throw CommandFailedException.Usage($"--locality is no valid JSON: {wrong.Message}");
        }
    }
}
