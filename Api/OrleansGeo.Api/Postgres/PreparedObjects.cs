using OrleansGeo.Api.Postgres.Messages;
using OrleansGeo.Primitives;
using OrleansGeo.Sql;

namespace OrleansGeo.Api.Postgres;

/// <summary>A prepared statement or a portal.</summary>
internal abstract class PreparedObject(string name, long bytes)
{
    public string Name => name;

    /// <summary>Its approximate size in memory.</summary>
    public long Bytes { get; set; } = bytes;

    /// <summary>True once the client was told that it exists. Statements that were sent before it do not drop it.</summary>
    public bool IsConfirmed { get; set; }

    /// <summary>True once a statement has ended it. Steps that were collected before still refer to it.</summary>
    public bool IsDropped { get; set; }
}

/// <summary>The result of Parse. The node keeps the plan by the text.</summary>
internal sealed class PreparedStatement(string name, string text, ImmutableArray<int> parameterTypes)
    : PreparedObject(name, (sizeof(char) * (name.Length + text.Length)) + (sizeof(int) * parameterTypes.Length))
{
    private const int ColumnBytes = 100;

    public string Text => text;

    /// <summary>The types as given, or as inferred once the statement was described.</summary>
    public ImmutableArray<int> ParameterTypes => Description?.ParameterTypes ?? parameterTypes;

    /// <summary>The first description. As in PostgreSQL, the types of a prepared statement never change.</summary>
    public SqlDescription? Description { get; set; }

    /// <summary>The types of the columns as they were first found, with which the client decodes all later rows.</summary>
    public ImmutableArray<int> ResultTypes { get; private set; } = [];

    /// <summary>True once an Execute has named it. Its execution then finds the mistakes in its text.</summary>
    public bool IsExecuted { get; set; }

    /// <summary>The approximate memory of its description and result types.</summary>
    public long DescribedBytes => (sizeof(int) * ResultTypes.Length) + (ColumnBytes * (Description?.Columns.Length ?? 0));

    public void FixResultTypes(ImmutableArray<SqlResultColumn> columns) =>
        ResultTypes = ResultTypes.IsEmpty ? ImmutableArray.CreateRange(columns, static column => column.TypeOid) : ResultTypes;
}

/// <summary>The result of Bind. After its first Execute, its cursor has the rows.</summary>
internal sealed class Portal(FrontendMessage.Bind bind, PreparedStatement statement)
    : PreparedObject(bind.Portal, SizeOf(bind) + statement.Bytes)
{
    private const int ParameterBytes = 48;

    public FrontendMessage.Bind Bind => bind;

    public PreparedStatement Statement => statement;

    /// <summary>True once its command was added to a batch.</summary>
    public bool IsSent { get; set; }

    /// <summary>The results of its command; null if that has not run, or has failed.</summary>
    public SqlResults? Results { get; set; }

    /// <summary>Writes its rows; null before its first Execute.</summary>
    public ResultCursor? Cursor { get; set; }

    /// <summary>The number of savepoints before it. A return to one of them closes it.</summary>
    public int Savepoints { get; set; }

    /// <summary>Returns whether a parameter is binary and has no type, so that its bytes have no meaning yet.</summary>
    public bool NeedsTypes()
    {
        var types = statement.ParameterTypes;
        for (var index = 0; index < bind.Parameters.Length; index++)
        {
            if (bind.Parameters[index].Type == DatumType.Bytes && (index >= types.Length || types[index] == 0))
            {
                return true;
            }
        }

        return false;
    }

    public SqlCommand ToCommand()
    {
        var (types, count) = (statement.ParameterTypes, bind.Parameters.Length);
        return new(statement.Text, bind.Parameters, types.Length < count ? types.AddRange(new int[count - types.Length]) : types)
        {
            BinaryColumns = bind.BinaryColumns,
            ResultTypes = statement.ResultTypes,
        };
    }

    // A string takes two bytes for each character, of which the message had one.
    private static long SizeOf(FrontendMessage.Bind bind)
    {
        long bytes = bind.Bytes;
        foreach (var parameter in bind.Parameters)
        {
            bytes += ParameterBytes + (parameter.Type == DatumType.String ? parameter.AsString().Length : 0);
        }

        return bytes;
    }
}

/// <summary>The prepared statements or the portals of a connection, by name.</summary>
internal sealed class PreparedObjects<T>
    where T : PreparedObject
{
    private readonly Dictionary<string, T> _byName = new(StringComparer.Ordinal);

    public int Count => _byName.Count;

    public long Bytes { get; private set; }

    public T? Find(string name) => _byName.GetValueOrDefault(name);

    /// <summary>True until an object is closed, replaced or dropped.</summary>
    public bool Has(T item) => Find(item.Name) == item;

    /// <summary>Sets or removes the object of a name, and returns the earlier one.</summary>
    public T? Replace(string name, T? item)
    {
        _byName.Remove(name, out var earlier);
        if (item is not null)
        {
            _byName.Add(name, item);
        }

        Bytes += (item?.Bytes ?? 0) - (earlier?.Bytes ?? 0);
        return earlier;
    }

    /// <summary>Adds to the size of an object.</summary>
    public void Grow(T item, long bytes)
    {
        item.Bytes += bytes;
        Bytes += Has(item) ? bytes : 0;
    }

    /// <summary>Returns the objects that were created before the running statement.</summary>
    public IEnumerable<T> Confirmed() => _byName.Values.Where(static item => item.IsConfirmed);

    /// <summary>Removes those objects.</summary>
    public void RemoveConfirmed()
    {
        foreach (var (_, item) in _byName)
        {
            if (item.IsConfirmed)
            {
                Drop(item);
            }
        }
    }

    /// <summary>Removes an object that a statement has ended.</summary>
    public void Drop(T item) => Replace(item.Name, null)!.IsDropped = true;
}
