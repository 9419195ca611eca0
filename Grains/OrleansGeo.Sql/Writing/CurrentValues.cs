using System.Globalization;

namespace OrleansGeo.Sql;

/// <summary>Answers currval and lastval from the values that the session had before the statement. Pure.</summary>
internal static class CurrentValues
{
    // A request has no optional fields, so the values travel among its settings.
    private const string Setting = "CurrentValues";
    private const string Incomplete = "incomplete";

    /// <summary>Returns the properties for a statement that calls these functions. Only a session in this process keeps values.</summary>
    public static SqlConnection With(SqlConnection connection, SqlSession session)
    {
        var (items, isIncomplete) = session.Sequences ?? SqlSequenceValues.None;
        var texts = items.Select(static one => FormattableString.Invariant($"{one.Table} {one.Column} {one.Value} {(one.IsLast ? 1 : 0)}"));
        var text = string.Join(',', isIncomplete ? texts.Append(Incomplete) : texts);
        return session.IsInProcess ? connection with { Settings = connection.Settings.SetItem(Setting, text) } : connection;
    }

    /// <summary>Returns the value of the sequence of a column; for no table, that of the last nextval.</summary>
    /// <exception cref="SqlException">There is none, or it is not known.</exception>
    public static long Find(SqlConnection? connection, SystemView view, string database, TableInfo? table, int column)
    {
        if (connection?.Settings.GetValueOrDefault(Setting) is not { } text || view.Version < ClusterVersion.Third)
        {
            throw SqlException.Unsupported("currval or lastval, other than on the SQL port of a node of an upgraded cluster,");
        }

        var known = Parse(text);
        var found = table is null ? known.Items.FirstOrDefault(static one => one.IsLast)
            : known.Find(table.Identity, table.ColumnIds[column]);
        return found is null && known.IsIncomplete
                ? throw SqlException.Unsupported("currval or lastval after a failed statement, or after very many other sequences,")
            : found is not null && (table is not null || Exists(ObjectGraph.Of(view, database), found)) ? found.Value
            : throw new SqlException(
                SqlStates.WrongObjectState,
                $"{(table is null ? "lastval" : "currval of this sequence")} is not yet defined in this session");
    }

    private static SqlSequenceValues Parse(string text)
    {
        var numbers = text.Split(',').Select(static item => Array.ConvertAll(
            item.Split(' '), static one => long.TryParse(one, CultureInfo.InvariantCulture, out var number) ? number : 0));
        return new(
            [.. numbers.Where(static one => one.Length == 4)
                .Select(static one => new SqlSequenceValue(one[0], (int)one[1], one[2], one[3] == 1))],
            text.EndsWith(Incomplete, StringComparison.Ordinal));
    }

    private static bool Exists(ObjectGraph objects, SqlSequenceValue value) => objects.FindSequence(value.Table) is not null
        || objects.DependentsOf(ObjectId.OfColumn(value.Table, value.Column)).Any();
}
