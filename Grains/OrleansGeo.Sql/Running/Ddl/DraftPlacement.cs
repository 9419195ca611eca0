using OrleansGeo.Requests;
using OrleansGeo.Schema;
using OrleansGeo.Schema.Drafts;
using OrleansGeo.Sql.Definitions;

namespace OrleansGeo.Sql.Running;

/// <summary>
/// Changes the locality or the goal of a table within a transaction. A table that the transaction has created is replaced by a table with
/// the new placement, so a rollback undoes the change. Moving any other table is an operation, which no rollback undoes. Pure.
/// </summary>
internal static class DraftPlacement
{
    /// <summary>Replaces each move in a plan by a rewrite, or removes it if the table has that placement.</summary>
    /// <exception cref="SqlException">A move is wrong, or cannot be part of the transaction.</exception>
    public static void ReplaceMoves(DefinitionPlan plan, SystemView view, CatalogDraft draft)
    {
        foreach (var one in plan.Subcommands.FindAll(static one => one.Request is MoveTable))
        {
            var (table, move) = (HeldTables.WithoutHold(view.FindTable(one.Table!.Value)!.Info), ((MoveTable)one.Request).Move);
            var position = plan.Subcommands.IndexOf(one);
            plan.Subcommands.RemoveAt(position);
            if (TableLocalityChanges.IsApplied(table, move))
            {
                continue;
            }

            // Only the operation turns the region column into an ordinary one.
            var leavesByRow = table.Spec.Locality is TableLocality.RegionalByRow
                && move.Locality is not (null or TableLocality.RegionalByRow);
            if (leavesByRow || !draft.HasCreated(table))
            {
                throw BlockErrors.NotAlone($"moving the rows of table \"{QualifiedNames.LocalOf(table.Spec.Name)}\"", one.Offset);
            }

            // FOLLOWS needs the new locality.
            var rewrite = new Subcommand.Replace(RewriteOf(table, move, draft.Database.Spec, one.Offset)) { Offset = one.Offset };
            var following = plan.Subcommands.FindIndex(position, next => next.Request is AddForeignKey && next.Table == one.Table);
            plan.Subcommands.Insert(following < 0 ? plan.Subcommands.Count : following, rewrite);
        }
    }

    private static TableReplacement.Rewrite RewriteOf(TableDescriptor table, TableMove move, DatabaseSpec database, int offset)
    {
        // The rewrite takes its own ids.
        var unusedId = 0L;
        if (TableLocalityChanges.Check(table, move, database, ref unusedId, out var moved) is { } refusal)
        {
            throw DdlErrors.Of(refusal, offset);
        }

        var spec = TableLocalityChanges.HideAddedColumn(table, moved).Spec;
        return new(table, spec, [.. spec.Columns.Select(OriginOf)]) { Move = move };

        ColumnOrigin OriginOf(ColumnSpec column, int position) => position < table.Spec.Columns.Length
            ? new(position) { KeepsCounter = column.Sequence is not null }
            : new(-1) { Added = column with { Default = Datum.FromString(table.HomeRegion) } };
    }
}
