using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Wire;

namespace OrleansGeo.Sql.Running;

/// <summary>
/// Answers currval and lastval from the values that the session had before the statement, and those that the statement has taken. A result
/// reports the latter to the session. A failed statement has no result, so its request has them too.
/// </summary>
internal static class CurrentValues
{
    private const string TakenFact = "sequences";

    /// <summary>Returns the properties for a statement that calls these functions.</summary>
    public static SqlConnection With(SqlConnection connection, SqlSession session) =>
        connection with { CurrentValues = session.Sequences ?? SqlSequenceValues.None };

    /// <summary>Returns the value of the sequence of a column; for no table, that of the last nextval.</summary>
    /// <param name="request">The statement.</param>
    /// <param name="view">The catalog.</param>
    /// <param name="sequence">The table and the position of the column.</param>
    /// <param name="taken">The values of the statement and its code so far, or null.</param>
    /// <exception cref="SqlException">There is none.</exception>
    /// <exception cref="StoreFailedException">The statement must restart with the values of its session.</exception>
    public static long Find(PartRequest request, SystemView view, (TableDescriptor? Table, int Column) sequence, SqlSequenceValues? taken)
    {
        var ((table, column), ofSession) = (sequence, request.Whole.Sql.Connection?.CurrentValues);
        var known = (ofSession ?? SqlSequenceValues.None).Then(taken ?? SqlSequenceValues.None);
        var found = table is null ? known.Items.FirstOrDefault(static one => one.IsLast)
            : known.Find(table.Identity, table.ColumnIds[column]);
        if (found is not null && (table is not null || Exists(ObjectGraph.Of(view, request.Whole.Database), found)))
        {
            return found.Value;
        }

        if (ofSession is null)
        {
            throw Restart();
        }

        var subject = table is null ? "lastval" : "currval of this sequence";
        var reason = known.IsIncomplete ? ", or was forgotten after an unknown outcome or after very many other sequences" : "";
        throw new SqlException(SqlStates.WrongObjectState, $"{subject} is not yet defined in this session{reason}");
    }

    /// <summary>Returns the exception for a statement that was sent without the values of its session.</summary>
    public static StoreFailedException Restart() =>
        StatementRestart.For(StatementNeeds.CurrentValues, "currval and lastval need a connection to the SQL port of a node");

    /// <summary>Records a call of nextval or setval in its request. Returns the values of an attempt with it.</summary>
    public static SqlSequenceValues Note(WholeRequest request, SqlSequenceValues? ofAttempt, SqlSequenceValue value)
    {
        var next = (ofAttempt ?? SqlSequenceValues.None).Then(value);
        request.Sequences = request.Sequences is { } earlier && !ReferenceEquals(earlier, ofAttempt) ? earlier.Then(value) : next;
        return next;
    }

    /// <summary>Returns an error with the values of its request, for a session on another node.</summary>
    public static GeoError AddTo(GeoError error, WholeRequest request)
    {
        if (request.Sequences is not { } taken)
        {
            return error;
        }

        var bytes = new CodecWriter();
        StoreCodec.Write(bytes, taken);
        return SqlErrors.With(error, TakenFact, Convert.ToBase64String(bytes.Written));
    }

    /// <summary>Returns the values that failed statements have taken, on this node or on another one; null if there are none.</summary>
    public static SqlSequenceValues? TakenBefore(GeoError error, WholeRequest request)
    {
        if (error.Facts?.GetValueOrDefault(TakenFact) is not { } encoded)
        {
            return request.Sequences;
        }

        var reader = new CodecReader(Convert.FromBase64String(encoded));
        return StoreCodec.ReadSqlSequenceValues(ref reader);
    }

    private static bool Exists(ObjectGraph objects, SqlSequenceValue value) => objects.FindSequence(value.Table) is not null
        || objects.DependentsOf(ObjectId.OfColumn(value.Table, value.Column)).Any();
}
