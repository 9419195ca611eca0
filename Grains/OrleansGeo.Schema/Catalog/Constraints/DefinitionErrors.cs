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
    public static ValueTask<GeoError?> CheckVersionAsync(GatewayServices core, RequestState scope, TableSpec table) =>
        RequireFourthAsync(core, scope, FindNeedOfFourth(table));

    /// <summary>Does the same for the comment of a database.</summary>
    public static ValueTask<GeoError?> CheckCommentAsync(GatewayServices core, RequestState scope, string? comment) =>
        RequireFourthAsync(core, scope, comment is null ? null : "a database has a comment");

    /// <summary>Returns the reason why a table needs <see cref="ClusterVersion.Fourth"/>, or null.</summary>
    public static string? FindNeedOfFourth(TableSpec table)
    {
        if (FollowingKeys.Of(table) is { } following)
        {
            return $"the table {table.Name} follows {following.ReferencedTable}";
        }

        if (table.ForeignKeys.FirstOrDefault(static key => key.Rank != 0) is { } ranked)
        {
            return $"the foreign key {ranked.Name} acts after those of newer tables";
        }

        if (TableExpressions.In(table).FirstOrDefault(static one => one.Tree is not null) is { } bound)
        {
            return $"the table {table.Name} has the expression {DatumText.Quote(bound.Text)}";
        }

        if (table.View is { } view && (view.HasEffects || !view.Collations.IsEmpty || table.Triggers.Any(static one => !one.IsForRows)
            || view.Names.Any(static name => name is not { Gap: ViewGap.Name, Part: ObjectUse.Whole })))
        {
            return $"the view {table.Name} has a query or a trigger that the previous release cannot run";
        }

        if (table.Columns.FirstOrDefault(static one => one is (not { IdentityLimits: null, SequenceComment: null, OtherSequences: null })
            or { SequenceType: not null, Sequence.Kind: not SequenceKind.Serial }) is { } owner)
        {
            return $"the column {owner.Name} owns several sequences, or has an identity with limits, a comment or a type of its own";
        }

        if (RowlessObjects.NameInSql(table) != table.Name)
        {
            return $"the type {RowlessObjects.NameInSql(table)} has the name of a sequence";
        }

        return DescriptorCodec.VersionOf(table) < (byte)ClusterVersion.Fourth ? null
            : $"the definition of the {RowlessObjects.Describe(table)} has a newer format";
    }

    private static async ValueTask<GeoError?> RequireFourthAsync(GatewayServices core, RequestState scope, string? reason)
    {
        if (reason is null)
        {
            return null;
        }

        var error = await core.RequireVersionAsync(scope, ClusterVersion.Fourth, reason, null);
        return error is { Kind: GeoErrorKind.Unprocessable } ? error.WithState(SqlStates.WrongObjectState) : error;
    }
}
