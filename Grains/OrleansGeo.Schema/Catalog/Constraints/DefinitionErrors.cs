using OrleansGeo.Expressions;

namespace OrleansGeo.Schema;

/// <summary>The errors of definitions that SQL can cause. Each has the SQLSTATE that PostgreSQL gives.</summary>
internal static class DefinitionErrors
{
    public static GeoError Of(string state, string code, string detail, string field) =>
        new GeoError(GeoErrorKind.Unprocessable, code, detail, field).WithState(state);

    /// <summary>Returns the error for something that PostgreSQL can do.</summary>
    public static GeoError Unsupported(string code, string detail, string field) => Of(SqlStates.FeatureNotSupported, code, detail, field);

    /// <summary>Returns null unless a valid table needs a newer version than the cluster has.</summary>
    public static async ValueTask<GeoError?> CheckVersionAsync(GatewayServices core, RequestState scope, TableSpec table)
    {
        var error = NewerDefinitions.FindIn(table) is { } need
            ? await core.RequireVersionAsync(scope, ClusterVersion.TaggedFields, need, null)
            : null;
        if (error is null && core.View.Version < ClusterVersion.Third && NewerDefinitions.FindNameIn(table) is { } name)
        {
            error = await core.RequireVersionAsync(scope, ClusterVersion.Third, $"the table uses the name {name}", null);
        }

        if (error is null && core.View.Version < ClusterVersion.Third && NewerValues.FindIn(table) is { } value)
        {
            error = await core.RequireVersionAsync(scope, ClusterVersion.Third, value, null);
        }

        if (error is null && table.Indexes.SelectMany(static index => index.Columns).FirstOrDefault(IndexSpec.IsLowerCase) is { } element)
        {
            error = await core.RequireVersionAsync(scope, ClusterVersion.Third, $"an index has {element}", null);
        }

        if (error is null && FindNeedOfFourth(table) is { } reason)
        {
            error = await core.RequireVersionAsync(scope, ClusterVersion.Fourth, reason, null);
        }

        var deferrable = table.ForeignKeys.FirstOrDefault(static key => key.IsDeferrable || key.IsChildDisabled || key.IsParentDisabled);
        if (error is null && deferrable is not null)
        {
            error = await core.RequireVersionAsync(scope, ClusterVersion.Third, $"the foreign key {deferrable.Name} can be deferred", null);
        }

        return WithState(error);
    }

    /// <summary>Does the same for the valid name of a new database.</summary>
    public static async ValueTask<GeoError?> CheckDatabaseVersionAsync(GatewayServices core, RequestState scope, DatabaseSpec database)
    {
        var need = database.HasAsciiCase ? "LC_CTYPE \"C\""
            : ObjectNames.IsPlain(database.Name, isWide: false) ? null : $"the name {database.Name}";
        return need is null ? null
            : WithState(await core.RequireVersionAsync(scope, ClusterVersion.Third, $"the database has {need}", null));
    }

    /// <summary>Returns the reason why a table needs <see cref="ClusterVersion.Fourth"/>, or null.</summary>
    public static string? FindNeedOfFourth(TableSpec table)
    {
        if (table.ForeignKeys.FirstOrDefault(static key => key.Rank != 0) is { } ranked)
        {
            return $"the foreign key {ranked.Name} acts after those of newer tables";
        }

        var renamed = table.Columns.FirstOrDefault(
            static column => TypeRecords.Parse(column.SqlType)?.WithoutDomain.Definition is EnumType { Origins.IsEmpty: false });
        return renamed is null ? null : $"the enum of {renamed.Name} has a renamed value";
    }

    private static GeoError? WithState(GeoError? error) =>
        error is { Kind: GeoErrorKind.Unprocessable } ? error.WithState(SqlStates.WrongObjectState) : error;
}
