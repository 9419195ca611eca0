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
    public static DatabaseChange.Set Database(JsonMembers members)
    {
        members.NotSupported("regions", "Add and drop regions one at a time, with PUT and DELETE …/regions/{region}.");
        members.NotSupported("name", "A database cannot be renamed.");
        return new(
            members.Text("primaryRegion"),
            members.Choice("survive", SchemaWords.Goals),
            members.Choice("placement", SchemaWords.Placements),
            members.IsGiven("secondaryRegion") ? new(members.Text("secondaryRegion")) : null,
            members.IsGiven("witnessRegion") ? new(members.Text("witnessRegion")) : null);
    }

    /// <summary>Returns whether a change of a table concerns its placement.</summary>
    public static bool IsOfPlacement(JsonMembers members) => s_tableMembers.Any(members.IsGiven);

    /// <summary>Reads a change of the placement of a table.</summary>
    public static TableMove Table(JsonMembers members)
    {
        members.NotSupported("addColumns", "Add columns in a separate request.");
        var locality = LocalityReader.Read(members, null);
        var survive = members.IsGiven("survive") ? new OwnGoal(members.Choice("survive", SchemaWords.Goals)) : null;
        return new(locality, survive, members.IsGiven("failover") ? members.Texts("failover") : null);
    }

    /// <summary>Reads the regions of a super region.</summary>
    public static DatabaseChange.SetSuperRegion SuperRegion(string name, JsonMembers members)
    {
        var regions = members.Texts("regions", required: true);
        members.Refuse(SpecReader.WrongName(name, "superRegion", NameKind.Label));
        return new(new(name, regions));
    }
}
