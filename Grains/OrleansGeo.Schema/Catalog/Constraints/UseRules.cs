using OrleansGeo.Expressions;

namespace OrleansGeo.Schema;

/// <summary>
/// Tests that a change of the catalog leaves every record what it needs (<see cref="ObjectUse"/>). Every change that a client asks for
/// passes here. One that adds a use must also exclude concurrent changes of the needed record, which would not see that use. Pure.
/// </summary>
/// <param name="before">The objects of a database before the change.</param>
/// <param name="changed">The changed records by their identities, with null for a dropped one.</param>
internal sealed class UseRules(ObjectGraph before, IReadOnlyDictionary<long, TableDescriptor?> changed)
{
    /// <summary>Test builds only: a new use does not exclude a concurrent drop of the needed record.</summary>
    public const string BugIgnoresDrops = "objects.use-ignores-drops";

    /// <summary>The unchanged records that have got a user. They must stay as they are.</summary>
    public IEnumerable<TableDescriptor> Needed => PlantedBug.Is(BugIgnoresDrops) ? []
        : NewUses.Select(static one => one.Use.Record).Except(changed.Keys).Select(before.FindRecord).OfType<TableDescriptor>();

    private IEnumerable<(TableDescriptor User, ObjectUse Use)> NewUses =>
        from user in changed.Values.OfType<TableDescriptor>()
        let former = before.FindRecord(user.Identity)
        from use in ObjectUses.Of(user).Except(former is null ? [] : ObjectUses.Of(former))
        select (user, use);

    /// <summary>Returns null, or the error that refuses the change.</summary>
    public GeoError? Check()
    {
        if (changed.Values.Any(static record => record is not null && StoredRoutines.IsMisnamed(record.Spec)))
        {
            return DefinitionErrors.Unsupported("invalid", "a function can come back only with its own name", "table");
        }

        var ofKept =
            from identity in changed.Keys
            from one in before.UsesOf(identity)
            where After(one.User.Identity) is { } user && ObjectUses.Of(user).Contains(one.Use)
            select CheckKept(After(one.User.Identity)!, one.Use);
        return ofKept.Concat(NewUses.Select(one => CheckNew(one.User, one.Use))).Concat(changed.Values.Select(CheckConditions))
            .FirstOrDefault(static error => error is not null);
    }

    private static GeoError InUse(string state, string change, TableDescriptor needed, int part, string user) => DefinitionErrors.Of(
        state, "object-in-use",
        $"cannot {change} {ObjectUses.Describe(needed, part)} because {user} depends on it; drop that first, with SQL", "table");

    // A signature has the names of its types. Only SQL updates them (NameUpdates).
    private static GeoError? CheckName(TableDescriptor user, ObjectUse use, TableDescriptor needed) =>
        use.User != UserKind.Routine || !user.Spec.Uses.Contains(use)
        || StoredRoutines.NamesInSignature(user.Spec, use.UserId).Contains(RowlessObjects.NameInSql(needed.Spec)) ? null
        : DefinitionErrors.Unsupported(
            "object-in-use",
            $"the {ObjectUses.DescribeUser(user, use)} needs the {RowlessObjects.Describe(needed.Spec)} under its former name", "table");

    // The id of a dropped routine can be given to another overload.
    private static bool LacksTriggerFunction(TableDescriptor user, ObjectUse use, TableDescriptor needed) =>
        use.User == UserKind.Trigger && needed.Spec.Kind == RecordKind.Routines && user.Spec.Uses.Contains(use)
        && StoredRoutines.In(needed.Spec).Any(one => one.Id == use.Part && one.Syntax.Result is not { IsTrigger: true });

    private static bool LacksSerial(ObjectUse use, TableDescriptor needed) =>
        use.IsOfSerial && needed.Spec.Columns[needed.ColumnIds.IndexOf(use.Part)].Sequence is null;

    private static bool LacksIndex(ObjectUse use, TableDescriptor needed) =>
        use.Index is { } name && !needed.Spec.Indexes.Any(index => index.Name == name);

    // The declaration of a column may follow a change of a type that it uses.
    private bool IsRetyped(TableDescriptor table, int column, ColumnSpec then, ColumnSpec now) =>
        table.PendingType?.ColumnId == column || ((then.Type, then.SqlType) != (now.Type, now.SqlType)
            && !ObjectUses.Of(table).Any(use => (use.User, use.UserId) == (UserKind.Column, column) && changed.ContainsKey(use.Record)));

    private TableDescriptor? After(long identity) => changed.TryGetValue(identity, out var record) ? record : before.FindRecord(identity);

    // A condition without a tree finds its enums among the columns of its table. ALTER TABLE of SQL gives it a tree in time.
    private GeoError? CheckConditions(TableDescriptor? table) =>
        table is { Spec.Triggers.IsEmpty: false } && before.FindRecord(table.Identity) is { } former
        && TriggerConditions.FindUnreadable(former, table) is { } trigger
            ? DefinitionErrors.Unsupported(
                "object-in-use", $"the trigger {trigger.Name} names the type of this column; use ALTER TABLE of SQL", "table")
            : null;

    private GeoError? CheckNew(TableDescriptor user, ObjectUse use)
    {
        if (After(use.Record) is not { } needed || !ObjectUses.HasPart(needed, use.Part) || LacksTriggerFunction(user, use, needed)
            || LacksSerial(use, needed) || LacksIndex(use, needed))
        {
            return DefinitionErrors.Of(
                SqlStates.UndefinedObject, "needed-object-missing",
                $"{ObjectUses.DescribeUser(user, use)} needs an object or a column that was dropped; bring that back first", "table");
        }

        if (CheckName(user, use, needed) is { } renamed)
        {
            return renamed;
        }

        // The end of its connection would have to change the user.
        return !TemporaryNames.IsTable(needed.Spec.Name) || TemporaryNames.IsTable(user.Spec.Name) ? null : DefinitionErrors.Of(
            SqlStates.FeatureNotSupported, "invalid", "a permanent object that needs a temporary one is not supported", "sql");
    }

    private GeoError? CheckKept(TableDescriptor user, ObjectUse use)
    {
        if (before.FindRecord(use.Record) is not { } former || !ObjectUses.HasPart(former, use.Part))
        {
            return null;
        }

        var (next, name) = (changed[use.Record], ObjectUses.DescribeUser(user, use));
        if (next is null || !ObjectUses.HasPart(next, use.Part)
            || (use.Part == ObjectUse.PrimaryKey && !ObjectUses.KeyOf(former).SequenceEqual(ObjectUses.KeyOf(next))))
        {
            return InUse(SqlStates.DependentObjects, "drop", former, next is null ? ObjectUse.Whole : use.Part, name);
        }

        if (LacksIndex(use, next))
        {
            return InUse(SqlStates.DependentObjects, $"drop or rename the index {use.Index} of", former, use.Part, name);
        }

        if (former.Spec.Kind != RecordKind.Table || use.Part is ObjectUse.Whole or ObjectUse.PrimaryKey)
        {
            return CheckName(user, use, next);
        }

        if (use.IsOfSerial)
        {
            return LacksSerial(use, next) ? InUse(SqlStates.DependentObjects, "drop the sequence of", former, use.Part, name) : null;
        }

        var (then, now) = (former.Spec.Columns[former.ColumnIds.IndexOf(use.Part)], next.Spec.Columns[next.ColumnIds.IndexOf(use.Part)]);
        if (IsRetyped(next, use.Part, then, now))
        {
            return InUse(SqlStates.FeatureNotSupported, "alter the type of", former, use.Part, name);
        }

        // A view keeps the names of its columns by an alias, which cannot name a hidden one.
        var losesName = user.Spec.Kind == RecordKind.View && (then.Hidden != now.Hidden || (now.Hidden && then.Name != now.Name));
        return losesName ? InUse(SqlStates.FeatureNotSupported, "hide, show or rename", former, use.Part, name) : null;
    }
}
