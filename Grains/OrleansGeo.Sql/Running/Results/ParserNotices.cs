using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Running;

/// <summary>Adds the notices of the parser to results. Only the node that the client has called does this. Pure.</summary>
internal static class ParserNotices
{
    public static SqlResult AddTo(SqlResult result, SqlStatement statement) =>
        statement.Notices.IsEmpty ? result : result with { Notices = [.. statement.Notices, .. result.Notices] };

    /// <summary>As in PostgreSQL, the notices of a whole text come before its first result.</summary>
    public static GeoResult<SqlResults> AddTo(GeoResult<SqlResults> answer, ImmutableArray<ScriptPart> parts)
    {
        if (answer.Value is not { Items: [var first, ..] } results
            || !parts.Any(static part => part.Statements.Any(static one => !one.Notices.IsEmpty)))
        {
            return answer;
        }

        var notices = parts.SelectMany(static part => part.Statements).SelectMany(static one => one.Notices);
        return answer with { Value = new(results.Items.SetItem(0, first with { Notices = [.. notices, .. first.Notices] })) };
    }
}
