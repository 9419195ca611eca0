namespace OrleansGeo.Sql.Procedures;

/// <summary>The open cursors of one call. OPEN reads all rows of the query.</summary>
internal sealed class CursorSteps(SqlSteps sql)
{
    private readonly List<OpenCursor> _open = [];

    /// <summary>The number of cursors that were opened so far.</summary>
    public long Opened { get; private set; }

    public async ValueTask OpenAsync(Step.Open step)
    {
        if (Find(step.Cursor) is not null)
        {
            throw new SqlException(SqlStates.DuplicateCursor, $"cursor \"{step.Cursor.Name}\" already in use");
        }

        await sql.DeclareAsync(step.Parameters);
        var rows = await sql.QueryAsync(step.Query);
        sql.Frame.Hold(rows.Bytes);
        sql.Frame.Define(step.Cursor, SqlType.Text, SqlValue.Text(step.Cursor.Name));
        _open.Add(new(step.Cursor, rows, Opened++));
    }

    /// <summary>Executes FETCH or MOVE.</summary>
    public void Fetch(Step.Fetch step)
    {
        var cursor = Require(step.Cursor);
        var (shape, row) = (cursor.Result.Shape!, cursor.TakeRow());
        sql.Frame.Assign(step.Targets, shape, row ?? new SqlValue[shape.Fields.Length]);
        sql.Frame.RowCount = row is null ? 0 : 1;
        sql.Frame.SetFound(row is not null);
    }

    /// <summary>Assigns the next row to the record of a FOR. Returns false after the last.</summary>
    public bool TryFetch(Iteration.Fetched loop)
    {
        var cursor = Require(loop.Open.Cursor);
        if (cursor.TakeRow() is not { } row)
        {
            return false;
        }

        sql.Frame.Define(loop.Record, SqlType.Record, RecordValue.Create(cursor.Result.Shape!, row));
        return true;
    }

    public void Close(Step.Close step) => Close(Require(step.Cursor));

    /// <summary>Closes the cursor of a variable if it is open.</summary>
    public void Forget(Variable variable)
    {
        if (Find(variable) is { } cursor)
        {
            Close(cursor);
        }
    }

    /// <summary>Closes the cursors of a block that has failed, given <see cref="Opened"/> at its beginning.</summary>
    public void CloseAfter(long opened) => _open.FindAll(one => one.Number >= opened).ForEach(Close);

    private OpenCursor? Find(Variable variable) => _open.Find(one => one.Variable.Slot == variable.Slot);

    private OpenCursor Require(Variable variable) => Find(variable) ?? throw (sql.Frame.Read(new(variable)).Value.IsNull
        ? new SqlException(SqlStates.NullNotAllowed, $"cursor variable \"{variable.Name}\" is null")
        : new SqlException(SqlStates.UndefinedCursor, $"cursor \"{variable.Name}\" does not exist"));

    private void Close(OpenCursor cursor)
    {
        _open.Remove(cursor);
        sql.Frame.Hold(-cursor.Result.Bytes);
    }

    private sealed class OpenCursor(Variable variable, CodeRows result, long number)
    {
        private int _taken;

        public Variable Variable => variable;

        public CodeRows Result => result;

        public long Number => number;

        public SqlValue[]? TakeRow() => _taken < result.Rows.Count ? result.Rows[_taken++] : null;
    }
}
