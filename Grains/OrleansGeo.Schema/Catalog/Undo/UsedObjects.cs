using OrleansGeo.Expressions;

namespace OrleansGeo.Schema;

/// <summary>
/// The text of a view or function is bound again when it is used. The objects that it needs keep their meaning while it exists, but not
/// while it is dropped or only in a backup. This class compares them before the record comes back.
/// </summary>
internal static class UsedObjects
{
    /// <summary>Test builds only: a view or function comes back although the objects that it needs have another meaning.</summary>
    public const string BugIgnoresChanges = "undo.ignores-changed-objects";

    /// <summary>Returns the records that a database had just before the drop of a record, as far as that record needs them.</summary>
    public static async Task<(Func<long, TableDescriptor?> Find, GeoError? Error)> ReadBeforeDropAsync(
        GatewayServices core, RequestState scope, TableRecord dropped)
    {
        var (view, at) = (core.View, DroppedTables.DroppedAt(dropped));
        var present = ObjectGraph.Of(view, dropped.Info.Database);
        var needed = dropped.Info.Spec.Indexes.SelectMany(static index => index.Functions).Concat(UsesInText(dropped.Info))
            .Select(use => view.TableOf(present.FindRecord(use.Record)?.Id ?? use.Record));
        if (needed.All(record => record is null || record.Version < at))
        {
            return (present.FindRecord, null);
        }

        var (rows, error) = await new CatalogReader(core).ScanAsync(scope, SystemKeys.TablesOf(dropped.Info.Database), at.Previous);
        var found = (error is null ? rows : []).Select(static row => SystemRecords.DecodeTable(row.Value, row.Version).Info)
            .ToDictionary(static record => record.Identity);
        return (found.GetValueOrDefault, error);
    }

    /// <summary>Returns null unless an object that a record needs has changed its meaning between two states of the catalog.</summary>
    /// <param name="record">The record that comes back.</param>
    /// <param name="then">Returns the record that had an identity when the first record existed, or null.</param>
    /// <param name="now">Returns the record that has that identity now, or null. <see cref="UseRules"/> refuses a missing object.</param>
    public static GeoError? Check(TableDescriptor record, Func<long, TableDescriptor?> then, Func<long, TableDescriptor?> now)
    {
        foreach (var use in PlantedBug.Is(BugIgnoresChanges) ? [] : UsesInText(record))
        {
            if (then(use.Record) is { } former && now(use.Record) is { } present
                && ObjectUses.HasPart(former, use.Part) && ObjectUses.HasPart(present, use.Part) && !MeansSame(former, present, use.Part))
            {
                return DefinitionErrors.Of(
                    SqlStates.WrongObjectState, present.Spec.Kind == RecordKind.Routines ? "function-changed" : "type-changed",
                    $"{ObjectUses.DescribeUser(record, use)} needs {ObjectUses.Describe(present, use.Part)}, whose type, label or "
                    + "signature has changed; change that back first", "table");
            }
        }

        return null;
    }

    // TypeLinks compares the types of columns, and UseRules the functions of triggers.
    private static IEnumerable<ObjectUse> UsesInText(TableDescriptor record) =>
        record.Spec.Uses.Where(static use => use.User is UserKind.Record or UserKind.Routine)
            .Concat(ObjectUses.UsesInTrees(record));

    private static bool MeansSame(TableDescriptor then, TableDescriptor now, int part) => then.Spec.Kind switch
    {
        RecordKind.Type => TypeCopies.KeepsValues(TypeRecords.Of(then)!.Type, TypeRecords.Of(now)!.Type),
        RecordKind.Routines when part != ObjectUse.Whole => SignatureOf(then, part).SequenceEqual(SignatureOf(now, part)),
        RecordKind.Table when part is not (ObjectUse.Whole or ObjectUse.PrimaryKey) =>
            HasSameType(then.Spec.Columns[then.ColumnIds.IndexOf(part)], now.Spec.Columns[now.ColumnIds.IndexOf(part)]),
        _ => true,
    };

    private static bool HasSameType(ColumnSpec then, ColumnSpec now) =>
        (TypeRecords.In(then), TypeRecords.In(now)) is ({ } copy, { } next)
            ? TypeCopies.KeepsValues(copy, next)
            : (then.Type, then.SqlType) == (now.Type, now.SqlType);

    // The id of a dropped routine can be given to another overload.
    private static IEnumerable<object> SignatureOf(TableDescriptor record, int routine)
    {
        var syntax = StoredRoutines.In(record.Spec).First(one => one.Id == routine).Syntax;
        return syntax.Parameters.Select(static one => (one.Mode, one.Type.Text) as object).Append((syntax.ReturnsSet, syntax.Result?.Text));
    }
}
