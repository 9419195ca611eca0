using OrleansGeo.Requests;
using OrleansGeo.Schema.Drafts;

namespace OrleansGeo.Sql.Definitions;

/// <summary>
/// Notes where the values of each column come from while a statement is planned. If one of its changes needs the rows to be rewritten,
/// one rewrite then makes them all.
/// </summary>
/// <param name="before">The table before the statement.</param>
internal sealed class RewritePlanner(TableDescriptor before)
{
    private readonly Dictionary<string, ColumnOrigin> _origins = before.Spec.Columns.Index().ToDictionary(
        static one => one.Item.Name, static one => new ColumnOrigin(one.Index) { KeepsCounter = one.Item.Sequence is not null },
        StringComparer.Ordinal);

    /// <summary>True once a change needs a rewrite.</summary>
    public bool IsNeeded { get; set; }

    /// <inheritdoc cref="TableReplacement.Rewrite.RenamesLabel"/>
    public bool RenamesLabel { get; set; }

    public void NoteAdded(ColumnSpec column) => _origins[column.Name] = new(-1) { Added = column };

    public void NoteRenamed(string column, string name) => _origins[name] = _origins[column];

    public void NoteNewCounter(string column) => _origins[column] = _origins[column] with { KeepsCounter = false };

    /// <summary>Returns false if the statement converts the column already.</summary>
    public bool TryNoteConversion(string column, Expression conversion)
    {
        var isFirst = _origins[column].Conversion is null;
        _origins[column] = _origins[column] with { Conversion = conversion };
        return isFirst;
    }

    /// <summary>Replaces the subcommands of a plan. Those of foreign keys and triggers stay, because a rewrite keeps both.</summary>
    public void Replace(DefinitionPlan plan, TableSpec next)
    {
        var drops = plan.Subcommands.FindAll(
            static one => one.Request is AlterTable { Alteration: TableAlteration.DropForeignKey } or DefinitionChange);
        var later = plan.Subcommands.FindAll(static one => one.Request is AddForeignKey or ValidateForeignKey or ForeignKeyChange);
        plan.Subcommands.Clear();
        plan.Subcommands.AddRange(drops);
        ImmutableArray<ColumnOrigin> origins = [.. next.Columns.Select(column => _origins[column.Name])];
        plan.Add(new Subcommand.Replace(new TableReplacement.Rewrite(before, next, origins) { RenamesLabel = RenamesLabel }));
        plan.Subcommands.AddRange(later);
        if (before.Spec.Expiry is { Column: null })
        {
            plan.Notices.Add($"the rows of \"{next.Name}\" are written again, so their time until they expire begins again");
        }
    }
}
