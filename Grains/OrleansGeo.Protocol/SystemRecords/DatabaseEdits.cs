using OrleansGeo.Requests;

namespace OrleansGeo.Protocol;

/// <summary>A change of the settings with which connections to a database begin, or of its comment.</summary>
/// <param name="DatabaseId">The id of the database. It need not be that of the transaction.</param>
/// <param name="Name">The setting; null for all; or <see cref="SetSessionDefault.Comment"/>.</param>
/// <param name="Value">Its default; null to remove it.</param>
[Encoded]
internal sealed record SettingChange(long DatabaseId, string? Name, string? Value)
{
    /// <summary>Returns a database after the change. Another database stays as it is.</summary>
    public DatabaseRecord ApplyTo(DatabaseRecord database)
    {
        var before = database.Spec.SessionDefaults;
        var after = Name is null ? before.Clear() : Value is null ? before.Remove(Name) : before.SetItem(Name, Value);
        var spec = IsOfComment() ? database.Spec with { Comment = Value } : database.Spec with { SessionDefaults = after };
        return database.Id == DatabaseId ? database with { Spec = spec } : database;
    }

    /// <summary>True if an earlier change has no effect after this one.</summary>
    public bool Overrides(SettingChange earlier) =>
        earlier.DatabaseId == DatabaseId && (Name is null ? !earlier.IsOfComment() : earlier.Name == Name);

    private bool IsOfComment() => Name == SetSessionDefault.Comment;
}

/// <summary>The changes that a transaction has made to the records of databases. Pure.</summary>
/// <param name="Schemas">The changes of the schemas of its own database.</param>
/// <param name="Settings">The changes of settings, in their order.</param>
internal sealed record DatabaseEdits(ImmutableArray<SchemaChange> Schemas, ImmutableArray<SettingChange> Settings)
{
    public static DatabaseEdits None { get; } = new([], []);

    public bool IsEmpty => Schemas.IsEmpty && Settings.IsEmpty;

    /// <summary>Returns these edits followed by later ones.</summary>
    public DatabaseEdits Then(DatabaseEdits later) => later.IsEmpty ? this
        : new(later.Schemas.Aggregate(Schemas, DatabaseSchemas.Add), later.Settings.Aggregate(Settings, Add));

    /// <summary>Returns a database after the edits of a transaction in the database with the name <paramref name="own"/>.</summary>
    public DatabaseRecord ApplyTo(DatabaseRecord database, string own) => Settings.Aggregate(
        database.Spec.Name == own ? DatabaseSchemas.After(database, Schemas) : database, static (one, change) => change.ApplyTo(one));

    /// <summary>Returns the own database and all that the edits change, as they are afterwards. A dropped one is left out.</summary>
    public IEnumerable<DatabaseRecord> ApplyTo(SystemView view, string own)
    {
        var others = Settings.IsEmpty ? []
            : view.Databases.Values.Where(one => one.Spec.Name != own && Settings.Any(change => change.DatabaseId == one.Id));
        return others.Prepend(view.Databases.GetValueOrDefault(own)).OfType<DatabaseRecord>().Select(one => ApplyTo(one, own));
    }

    private static ImmutableArray<SettingChange> Add(ImmutableArray<SettingChange> changes, SettingChange next) =>
        changes.RemoveAll(next.Overrides).Add(next);
}
