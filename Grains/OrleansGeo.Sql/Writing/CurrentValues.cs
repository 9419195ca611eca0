using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql;

/// <summary>Answers currval and lastval from the values that the session had before the statement. Pure.</summary>
internal static class CurrentValues
{
    /// <summary>The fact of an error whose query may have changed these values before it failed.</summary>
    public const string ChangedFact = "changedSequences";

    /// <summary>Returns the properties for a statement that calls these functions.</summary>
    public static SqlConnection With(SqlConnection connection, SqlSession session) =>
        connection with { CurrentValues = session.Sequences ?? SqlSequenceValues.None };

    /// <summary>Returns the value of the sequence of a column; for no table, that of the last nextval.</summary>
    /// <exception cref="SqlException">There is none, or it is not known.</exception>
    /// <exception cref="StoreFailedException">The statement must restart with the values of its session.</exception>
    public static long Find(PartRequest request, SystemView view, TableDescriptor? table, int column)
    {
        var ofSession = request.Whole.Sql.Connection?.CurrentValues;
        var known = ofSession ?? request.Part.Inner?.Caller.Site.Stack.Session.Taken ?? SqlSequenceValues.None;
        var found = In(known, table, column);
        if (found is not null && (table is not null || Exists(ObjectGraph.Of(view, request.Whole.Database), found)))
        {
            return found.Value;
        }

        if (ofSession is null)
        {
            throw Restart();
        }

        if (found is null && known.IsIncomplete)
        {
            throw SqlException.Unsupported("currval or lastval after a failed statement, or after very many other sequences,");
        }

        var subject = table is null ? "lastval" : "currval of this sequence";
        throw new SqlException(SqlStates.WrongObjectState, $"{subject} is not yet defined in this session");
    }

    /// <summary>Returns the exception for a statement that was sent without the values of its session.</summary>
    public static StoreFailedException Restart() =>
        StatementRestart.For(StatementNeeds.CurrentValues, "currval and lastval need a connection to the SQL port of a node");

    /// <summary>Returns the result of <see cref="Find"/> from some values; null if they lack it.</summary>
    public static SqlSequenceValue? In(SqlSequenceValues values, TableDescriptor? table, int column) =>
        table is null ? values.Items.FirstOrDefault(static one => one.IsLast) : values.Find(table.Identity, table.ColumnIds[column]);

    private static bool Exists(ObjectGraph objects, SqlSequenceValue value) => objects.FindSequence(value.Table) is not null
        || objects.DependentsOf(ObjectId.OfColumn(value.Table, value.Column)).Any();
}
