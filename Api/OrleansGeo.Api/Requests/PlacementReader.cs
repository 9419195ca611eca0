using System.Text.Json;
using OrleansGeo.Api.Views;

namespace OrleansGeo.Api.Requests;

/// <summary>
/// Reads changes of the placement of data from JSON. Missing members stay unchanged. null removes a region's role or a table's own survival
/// goal.
/// </summary>
internal static class PlacementReader
{
    private static readonly string[] s_tableMembers = ["locality", "survive", "failover"];

    /// <summary>Reads a change of a database.</summary>
    public static DatabaseChange.Set? Database(JsonElement body, out GeoError? error)
    {
        var members = new JsonMembers(body);
        members.NotSupported("regions", "Add and drop regions one at a time, with PUT and DELETE …/regions/{region}.");
        members.NotSupported("name", "A database cannot be renamed.");
        var change = new DatabaseChange.Set(
            members.Text("primaryRegion"),
            members.Choice("survive", SchemaWords.Goals),
            members.Choice("placement", SchemaWords.Placements),
            members.IsGiven("secondaryRegion") ? new(members.Text("secondaryRegion")) : null,
            members.IsGiven("witnessRegion") ? new(members.Text("witnessRegion")) : null);
        error = members.Finish();
        return error is null ? change : null;
    }

    /// <summary>Returns whether a change of a table concerns its placement.</summary>
    public static bool IsOfPlacement(JsonElement body) =>
        body.ValueKind == JsonValueKind.Object && s_tableMembers.Any(name => body.TryGetProperty(name, out _));

    /// <summary>Reads a change of the placement of a table.</summary>
    public static TableMove? Table(JsonElement body, out GeoError? error)
    {
        var members = new JsonMembers(body);
        members.NotSupported("addColumns", "Add columns in a separate request.");
        var locality = members.Element("locality") is { } given ? LocalityReader.Read(given, members, null) : null;
        var survive = members.IsGiven("survive") ? new OwnGoal(members.Choice("survive", SchemaWords.Goals)) : null;
        var move = new TableMove(locality, survive, members.IsGiven("failover") ? members.Texts("failover") : null);
        error = members.Finish();
        return error is null ? move : null;
    }

    /// <summary>Reads the regions of a super region.</summary>
    public static DatabaseChange.SetSuperRegion? SuperRegion(string name, JsonElement body, out GeoError? error)
    {
        var members = new JsonMembers(body);
        var regions = members.Texts("regions", required: true);
        members.Refuse(SpecReader.WrongName(name, "superRegion", upperCase: false));
        error = members.Finish();
        return error is null ? new(new(name, regions)) : null;
    }
}
