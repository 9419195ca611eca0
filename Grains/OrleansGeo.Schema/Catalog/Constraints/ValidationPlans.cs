using OrleansGeo.Expressions;
using OrleansGeo.Requests;

namespace OrleansGeo.Schema;

/// <summary>The first step of a new constraint.</summary>
/// <param name="Kind">The kind of its job.</param>
/// <param name="What">A description for users.</param>
/// <param name="ColumnId">The column; zero for a check.</param>
/// <param name="Table">The next record of the table; null if it stays.</param>
/// <param name="IsDone">True if no row has to be tested.</param>
/// <param name="Result">A definition with the new check or type, which the version of the cluster must allow.</param>
internal sealed record ValidationPlan(string Kind, string What, int ColumnId, TableDescriptor? Table, bool IsDone, TableSpec Result);

/// <summary>Writes a new constraint into the record of a table, with the id of the operation that is to test the rows. Pure.</summary>
internal static class ValidationPlans
{
    public static (ValidationPlan?, GeoError?) OfForeignKey(TableDescriptor table, ForeignKeySpec key, string operation)
    {
        var added = key.Valid ? key with { Valid = false, Validation = operation, IsTentative = true } : key;
        var next = ForeignKeyStates.With(IndexSteps.Newer(table), table.Spec.ForeignKeys.Add(added));
        var what = key.IsFollowing ? MovesOf(key) : $"add the foreign key {key.Name}";
        return ConstraintRules.Check(next) is { } refused ? (null, refused)
            : (new(ValidationKinds.AddForeignKey, what, 0, next, IsDone: !key.Valid, next.Spec), null);
    }

    public static (ValidationPlan?, GeoError?) OfValidation(TableDescriptor table, string name, string operation)
    {
        var key = table.Spec.ForeignKeys.FirstOrDefault(one => one.Name == name);
        if ((key is null ? ForeignKeyRules.Missing(table, name) : Busy(key.Validation)) is { } refused)
        {
            return (null, refused);
        }

        var next = key!.Valid ? null : ForeignKeyStates.Change(
            table with { SchemaVersion = table.SchemaVersion + 1 }, one => one.Name == name, one => one with { Validation = operation });
        var what = key.IsFollowing ? MovesOf(key) : $"validate the foreign key {name}";
        return (new(ValidationKinds.ValidateForeignKey, what, 0, next, IsDone: key.Valid, table.Spec), null);
    }

    /// <summary>Plans a move with FOLLOWS. It cannot make other changes, because these could not be cancelled with it.</summary>
    public static (ValidationPlan?, GeoError?) OfFollowing(TableDescriptor table, TableMove move, string operation)
    {
        var locality = (TableLocality.RegionalByRow)move.Locality!;
        var (key, present) = (FollowingKeys.KeyOf(locality.Follows!), FollowingKeys.Of(table.Spec));
        var why = !TableLocalityChanges.IsApplied(table, move with { Locality = locality with { Follows = null } })
                ? "first make it regional by row, and make any other change, with a request that has no 'follows'"
            : present is not null && FollowingKeys.ParentOf(present) != locality.Follows
                ? $"it follows {present.ReferencedTable}; first set its locality without 'follows'"
            : null;
        return why is not null ? (null, FollowingRules.Invalid(key, (SqlStates.WrongObjectState, why)))
            : present is null ? OfForeignKey(table, ForeignKeyRules.AsGiven(key), operation)
            : OfValidation(table, present.Name, operation);
    }

    public static (ValidationPlan?, GeoError?) OfNotNull(TableDescriptor table, string column, string operation)
    {
        if (ColumnRules.CheckExists(table, column) is { } missing)
        {
            return (null, missing);
        }

        var position = table.IndexOf(column);
        var isNeeded = table.Spec.Columns[position].Nullable;
        return (new(
            ValidationKinds.ForbidNull, $"make the column {column} not nullable", table.ColumnIds[position],
            isNeeded ? ColumnChanges.BeginNullCheck(table, position, operation) : null, IsDone: !isNeeded, table.Spec), null);
    }

    public static (ValidationPlan?, GeoError?) OfCheck(TableDescriptor table, CheckSpec check, string operation)
    {
        var all = ConstraintRules.WithPending(table);
        if ((ConstraintRules.Check(all with { Checks = all.Checks.Add(check) }, out var normal) ?? Busy(table.PendingType?.Operation))
            is { } refused)
        {
            return (null, refused);
        }

        var next = IndexSteps.Newer(table) with { PendingChecks = table.PendingChecks.Add(new(operation, normal.Checks[^1])) };
        return (new(
            ValidationKinds.AddCheck, $"add the check {check.Name}", 0, TableHistory.KeepColumns(table, next), IsDone: false, normal),
            null);
    }

    // A check must hold under both types, so a table has either a new type or new checks.
    public static (ValidationPlan?, GeoError?) OfType(TableDescriptor table, SetSqlType set, string operation)
    {
        var (column, position, changed) = (set.Column, table.IndexOf(set.Column), table);
        var declared = new ColumnSpec(column, DatumType.None) { SqlType = set.SqlType, DefinedType = set.DefinedType };
        if ((ColumnRules.CheckExists(table, column) ?? Busy(table.PendingType?.Operation ?? table.PendingChecks.FirstOrDefault()?.Operation)
            ?? TypeChanges.TryApply(table, position, declared, out changed)) is { } refused)
        {
            return (null, refused);
        }

        var (id, type) = (table.ColumnIds[position], changed.Spec.Columns[position].SqlType!);
        var isNeeded = TypeChanges.NeedsValidation(table, changed, position);
        var pending = new PendingType(operation, id, type) { DefinedType = set.DefinedType };
        var next = isNeeded ? IndexSteps.Newer(table) with { PendingType = pending } : changed;
        return (new(
            ValidationKinds.SetType, $"give the column {column} the type {type}", id, TableHistory.KeepColumns(table, next),
            IsDone: !isNeeded, changed.Spec), null);
    }

    private static string MovesOf(ForeignKeySpec key) => $"move the rows to their parents in {key.ReferencedTable}";

    private static GeoError? Busy(string? operation) => operation is null ? null : DefinitionErrors.Of(
        SqlStates.ObjectInUse, "table-busy", $"the operation {operation} tests the rows of the table: wait until it ends, or cancel it",
        "table");
}
