namespace OrleansGeo.Sql.Procedures;

/// <summary>The open cursors of one call, with those of its loops over queries.</summary>
internal sealed class CursorSteps(SqlSteps sql) : IDisposable
{
    private static readonly SessionStatement.Fetch s_next = new(Cursor: "", FetchDirection.Forward, Count: 1, IsMove: false);

    private readonly List<OpenCursor> _open = [];

    /// <summary>The number of cursors that were opened so far.</summary>
    public long Opened { get; private set; }

    public async ValueTask<ICodeCursor> OpenAsync(Step.Open step)
    {
        if (Find(step.Cursor) is not null)
        {
            throw new SqlException(SqlStates.DuplicateCursor, $"cursor \"{step.Cursor.Name}\" already in use");
        }

        await sql.DeclareAsync(step.Parameters);
        _open.Add(new(step.Cursor, await sql.OpenAsync(step.Query, step.Scrolls), Opened++));
        sql.Frame.Define(step.Cursor, SqlType.Text, SqlValue.Text(step.Cursor.Name));
        return _open[^1].Rows;
    }

    /// <summary>Executes FETCH or MOVE.</summary>
    public async ValueTask FetchAsync(Step.Fetch step)
    {
        var (rows, move) = (Require(step.Cursor).Rows, step.Move);
        if (step.Count is not null)
        {
            if (await sql.EvaluateAsync(step.Count, SqlType.Integer) is not { IsNull: false } given)
            {
                throw new SqlException(SqlStates.NullNotAllowed, "the count of FETCH or MOVE is null");
            }

            move = move with { Count = given.AsInt64 };
        }

        var (count, row) = rows.Move(move);
        sql.Frame.Assign(step.Targets, rows.Shape, row ?? new SqlValue[rows.Shape.Fields.Length]);
        sql.Frame.RowCount = count;
        sql.Frame.SetFound(count > 0);
    }

    /// <summary>Returns the next row of a FOR, or null after the last.</summary>
    public SqlValue[]? Next(Variable cursor) => Require(cursor).Rows.Move(s_next).Row;

    public void Close(Step.Close step) => Close(Require(step.Cursor));

    /// <summary>Closes the cursor of a variable if it is open.</summary>
    public void Forget(Variable variable)
    {
        if (Find(variable) is { } cursor)
        {
            Close(cursor);
        }
    }

    /// <summary>Closes the cursors of a call that has returned.</summary>
    public void CloseAll() => _open.ToList().ForEach(Close);

    /// <summary>Removes the cursors of a block that has failed, given <see cref="Opened"/> at its beginning.</summary>
    public void RemoveAfter(long opened) => _open.FindAll(one => one.Number >= opened).ForEach(Remove);

    public void Dispose() => RemoveAfter(0);

    private OpenCursor? Find(Variable variable) => _open.Find(one => one.Variable.Slot == variable.Slot);

    private OpenCursor Require(Variable variable) => Find(variable) ?? throw (sql.Frame.Read(new(variable)).Value.IsNull
        ? new SqlException(SqlStates.NullNotAllowed, $"cursor variable \"{variable.Name}\" is null")
        : new SqlException(SqlStates.UndefinedCursor, $"cursor \"{variable.Name}\" does not exist"));

    private void Close(OpenCursor cursor)
    {
        cursor.Rows.RequireNoEffectsAhead();
        Remove(cursor);
    }

    private void Remove(OpenCursor cursor)
    {
        _open.Remove(cursor);
        cursor.Rows.Dispose();
    }

    private sealed record OpenCursor(Variable Variable, ICodeCursor Rows, long Number);
}
