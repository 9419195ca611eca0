using OrleansGeo.Primitives;
using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Execution;

/// <summary>
/// Takes the changes of one statement. It enforces keys, unique indexes, NOT NULL and checks, because other interfaces need them too. A
/// statement makes one call at a time, to this and to its <see cref="IRowSource"/> together.
/// </summary>
internal interface IRowSink
{
    /// <summary>The memory of the changes after which <see cref="TryWriteChunkAsync"/> is called again.</summary>
    const long ChunkBytes = 8L << 20;

    /// <summary>The number of changes after which it is.</summary>
    int ChunkRows => int.MaxValue;

    /// <summary>Offers the changes so far, with their memory. A sink that applies them returns true, and hides them from reads.</summary>
    ValueTask<bool> TryWriteChunkAsync(IReadOnlyList<RowChange> changes, long bytes) => new(false);

    /// <summary>
    /// Applies all other changes. It is called after the last read, and before a routine that must see the changes so far.
    /// No stored row is changed twice. A row may take a key or a unique value that another one gives up.
    /// </summary>
    /// <exception cref="SqlException">A constraint is violated.</exception>
    ValueTask WriteAsync(IReadOnlyList<RowChange> changes);

    /// <summary>Locks stored rows that the statement has read, by their handles. Returns for each whether it was not skipped.</summary>
    ValueTask<bool[]> LockAsync(SqlTable table, IReadOnlyList<SqlValue> rows, RowLocking locking, LockStrength strength);

    /// <summary>Applies NOT NULL and the checks to a row that is not written, because it conflicts or is changed twice.</summary>
    /// <exception cref="SqlException">A constraint is violated.</exception>
    void Check(SqlTable table, SqlValue[] row);

    /// <summary>Returns the region of each parent that some values of <see cref="SqlTable.Following"/> name, or a null value.</summary>
    ValueTask<SqlValue[]> FindParentsAsync(SqlTable table, List<SqlValue[]> parents) => throw SqlException.Unsupported("FOLLOWS");

    /// <summary>Takes the next values of the sequence of a column. They are not given back if the statement fails.</summary>
    ValueTask<long[]> NextValuesAsync(SqlTable table, int column, int count);

    /// <summary>Sets the sequence of a column as setval does, or lets it begin again if the value is null.</summary>
    ValueTask SetSequenceAsync(SqlTable table, int column, long? value, bool isCalled);

    /// <summary>True if currval must show the value of the present row. The statement then computes no row ahead.</summary>
    bool IsRowByRow => false;

    /// <summary>Returns currval for the sequence of a column, or lastval for no table.</summary>
    ValueTask<long> CurrentValueAsync(SqlTable? table, int column) => throw SqlException.Unsupported("currval or lastval");

    /// <summary>Returns the state of the sequence of a column.</summary>
    ValueTask<(long Last, bool IsCalled)> ReadSequenceAsync(SqlTable table, int column) =>
        throw SqlException.Unsupported("a sequence as a table");
}

/// <summary>A change of one row. Values have the types of their columns, with the modifiers applied.</summary>
internal abstract record RowChange(SqlTable Table)
{
    /// <summary>A new row.</summary>
    /// <param name="Values">A value for each column of the table.</param>
    /// <param name="RandomColumns">The columns with a call of gen_random_uuid() for this row alone, so no other row has it.</param>
    public sealed record Insert(SqlTable Table, SqlValue[] Values, ImmutableArray<int> RandomColumns) : RowChange(Table)
    {
        /// <summary>True if RETURNING may show the values.</summary>
        public bool IsReturned { get; init; }

        /// <summary>True if a MERGE has found no match for it.</summary>
        public bool IsOfMerge { get; init; }
    }

    /// <summary>New values for a stored row.</summary>
    /// <param name="Row">The value of <see cref="SqlTable.RowHandle"/>.</param>
    /// <param name="Columns">The positions of the assigned columns. The others keep their stored values.</param>
    /// <param name="Values">A value for each of them.</param>
    public sealed record Update(SqlTable Table, SqlValue Row, ImmutableArray<int> Columns, SqlValue[] Values) : RowChange(Table);

    /// <summary>The deletion of a stored row.</summary>
    /// <param name="Row">The value of <see cref="SqlTable.RowHandle"/>.</param>
    public sealed record Delete(SqlTable Table, SqlValue Row) : RowChange(Table);
}
