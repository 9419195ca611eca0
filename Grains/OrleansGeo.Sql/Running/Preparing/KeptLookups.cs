using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Running;

/// <summary>
/// The lookups of one connection, which hold until any system record changes. It is immutable, because the gateway's thread replaces it
/// while the connection's thread may be reading it.
/// </summary>
/// <param name="Applied">The position in the log of the catalog at which they were executed.</param>
/// <param name="Items">One for each template.</param>
internal sealed record KeptLookups(LogIndex Applied, ImmutableArray<KeptLookup> Items)
{
    /// <summary>Test builds only: a lookup is used although the catalog has changed.</summary>
    public const string BugIgnoresCatalog = "lookups.ignore-catalog";

    private const int ItemsMax = 32;
    private const int CharsMax = 4 << 10;

    /// <summary>
    /// Returns a lookup that the connection has executed in this view, and its statement with the literals of a command; or null. Any
    /// thread may call it.
    /// </summary>
    public static (KeptLookup Kept, ScriptPart Part)? Find(SqlSessionLink link, SystemView view, SqlCommand command)
    {
        LiteralTemplate? template = null;
        foreach (var kept in command is { Text.Length: <= CharsMax, Skipped: 0 } ? Of(link, view) : [])
        {
            if (kept.Match(command, ref template) is { } part)
            {
                return (kept, part);
            }
        }

        return null;
    }

    /// <summary>Keeps a statement that was prepared in a view and has succeeded, if it is a lookup of a connection of this node.</summary>
    public static void Note(PartRequest request, PreparedPart prepared, SystemView view)
    {
        // The preparer may have built the literals into the plan. Such a plan is wrong for other literals.
        if (prepared is not { Plan: { IsLookup: true, Samples.IsEmpty: true }, Bound: ReadBound.StrongRead }
            || request is not { Scope.Options.Link: { } link, Part: { Cursor: null, Statements.Length: 1 } }
            || prepared.Plan.IsOfTemplate != (request.Part.Template is not null)
            || request.Whole.Sql is not { Text.Length: <= CharsMax, Connection: { } connection } sql)
        {
            return;
        }

        // The plan of a name may change when a draft is published, and another encoding may lack a character of the row.
        var others = Of(link, view);
        var place = IndexOf(others, request.Part.Template?.Text ?? sql.Text);
        if ((place >= 0 || others.Length < ItemsMax) && view.AnnouncedDraftIn(request.Whole.Database) is null
            && SessionSettings.RecoderOf(connection.Settings, isInput: false) is null)
        {
            var kept = new KeptLookup(sql with { Parameters = [] }, request.Part, prepared.Plan);
            link.Lookups = new KeptLookups(view.Applied, place >= 0 ? others.SetItem(place, kept) : others.Add(kept));
        }
    }

    private static ImmutableArray<KeptLookup> Of(SqlSessionLink link, SystemView view) =>
        link.Lookups is KeptLookups kept && (kept.Applied == view.Applied || PlantedBug.Is(BugIgnoresCatalog)) ? kept.Items : [];

    private static int IndexOf(ImmutableArray<KeptLookup> items, string template)
    {
        var place = items.Length - 1;
        while (place >= 0 && items[place].Template != template)
        {
            place--;
        }

        return place;
    }
}
