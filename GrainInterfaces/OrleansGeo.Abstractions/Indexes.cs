namespace OrleansGeo;

/// <summary>The definition of a secondary index, which finds rows by its columns, in their order.</summary>
/// <param name="Name">The name, with the rules of column names. It is unique in the table.</param>
/// <param name="Columns">
/// At least one column. A string column written as <c>lower(email)</c> is indexed without its letter case. If a column is itself named
/// <c>lower(x)</c>, <c>(x)</c> or <c>"lower(x)"</c>, put its name in one more pair of double quotes. An element in parentheses is an
/// expression, which only SQL can declare.
/// </param>
/// <param name="Unique">
/// True if no two rows may have the same values in all of these columns, whatever their regions. Nulls are not equal to each other.
/// </param>
[Encoded]
public sealed record IndexSpec(string Name, ImmutableArray<string> Columns, bool Unique = false)
{
    /// <summary>Further columns that the index contains, so that reads of only these columns can be served from the index alone.</summary>
    public ImmutableArray<string> Storing { get; init; } = [];

    /// <summary>The kind of constraint or index that SQL has declared.</summary>
    [Since(2)]
    public IndexRole Role { get; init => field = value == default ? IndexRole.Index : value; } = IndexRole.Index;

    /// <summary>Its comment of SQL, or null.</summary>
    [StoredSince(3)]
    internal string? Comment { get; init; }

    /// <summary>The comment of the constraint that it enforces, or null.</summary>
    [StoredSince(3)]
    internal string? ConstraintComment { get; init; }

    /// <summary>
    /// The order of each of <see cref="Columns"/> in the entries. If it is empty, SQL has declared none, and all ascend with nulls first.
    /// </summary>
    [StoredSince(3)]
    internal ImmutableArray<IndexOrder> Orders { get; init; } = [];

    /// <summary>The condition of SQL that a row must meet to have an entry; null if all rows have one.</summary>
    [StoredSince(3)]
    internal string? Predicate { get; init; }

    /// <summary>The columns that the predicate and the expressions among <see cref="Columns"/> read.</summary>
    [StoredSince(3)]
    internal ImmutableArray<string> Inputs { get; init; } = [];

    /// <summary>True if nulls are equal to each other, so that a unique index refuses a second row with them.</summary>
    [StoredSince(3)]
    internal bool NullsNotDistinct { get; init; }

    /// <summary>The functions of the database whose bodies stand in its expressions and its predicate, instead of their calls.</summary>
    [StoredSince(3)]
    internal ImmutableArray<ObjectUse> Functions { get; init; } = [];

    /// <summary>The trees of the expressions among <see cref="Columns"/>, and then that of the predicate; or none.</summary>
    [StoredSince(4)]
    internal ImmutableArray<ExpressionTree> Trees { get; init; } = [];

    /// <summary>True if it has a predicate or an expression. Only SQL can then tell which queries it serves.</summary>
    internal bool IsComputed => Predicate is not null || Columns.Any(IsExpression);

    internal IndexOrder OrderAt(int position) => Orders.ElementAtOrDefault(position);

    /// <summary>Returns the element of <see cref="Columns"/> that indexes a string column without its letter case.</summary>
    public static string Lower(string column) => $"lower({column})";

    /// <summary>True if an element of <see cref="Columns"/> has the form of <see cref="Lower"/>, or is <c>lowercase(column)</c>.</summary>
    public static bool IsLower(string element) => element is ['l', 'o', 'w', 'e', 'r', '(', .., ')'] || IsLowerCase(element);

    /// <summary>Returns the name of the column in an element of <see cref="Columns"/>. An expression is returned as it is.</summary>
    public static string ColumnOf(string element) => IsLower(element) ? element[(element.IndexOf('(') + 1)..^1]
        : !IsExpression(element) && NeedsQuotes(element) ? element[1..^1] : element;

    /// <summary>Returns the names of the columns in <see cref="Columns"/>.</summary>
    public ImmutableArray<string> ColumnNames() => [.. Columns.Select(ColumnOf)];

    /// <summary>True if the values of a column decide the key of an entry, or whether there is one.</summary>
    internal bool IsDefinedOn(string column) =>
        Inputs.Contains(column) || Columns.Any(element => !IsExpression(element) && ColumnOf(element) == column);

    /// <summary>True if the entries depend on a column in any way.</summary>
    internal bool Uses(string column) => IsDefinedOn(column) || Storing.Contains(column);

    /// <summary>Returns the element for an expression of SQL.</summary>
    internal static string Expression(string text) => $"({text})";

    internal static bool IsExpression(string element) => element is ['(', .., ')'];

    /// <summary>
    /// Returns the element that indexes exactly what <c>lower</c> of SQL returns. Unlike <see cref="Lower"/>, it keeps the forms of a small
    /// letter apart, such as both sigmas.
    /// </summary>
    internal static string LowerCase(string column) => $"lowercase({column})";

    internal static bool IsLowerCase(string element) => element.StartsWith("lowercase(", StringComparison.Ordinal) && element.EndsWith(')');

    /// <summary>Returns the element of <see cref="Columns"/> that indexes the values of a column as they are.</summary>
    internal static string ElementOf(string column) => NeedsQuotes(column) ? $"\"{column}\"" : column;

    /// <summary>Returns the elements for the columns of a key.</summary>
    internal static ImmutableArray<string> ElementsOf(ImmutableArray<string> columns) => ImmutableArray.CreateRange(columns, ElementOf);

    /// <summary>Returns the same kind of element for another column.</summary>
    internal static string WithColumn(string element, string column) =>
        IsLowerCase(element) ? LowerCase(column) : IsLower(element) ? Lower(column) : ElementOf(column);

    private static bool NeedsQuotes(string name)
    {
        var quotes = Math.Min(name.Length - name.AsSpan().TrimStart('"').Length, name.Length / 2);
        return !name.AsSpan(name.Length - quotes).ContainsAnyExcept('"')
            && name[quotes..^quotes] is var inner && (IsLower(inner) || IsExpression(inner));
    }
}

/// <summary>The declared direction of a part of an index, and the place of its nulls.</summary>
internal readonly record struct IndexOrder(bool IsDescending, bool HasNullsFirst);

/// <summary>The state of an index. Different nodes may use two consecutive states at the same time.</summary>
public enum IndexPhase : byte
{
    /// <summary>Writes of rows remove entries from the index, and add none.</summary>
    Leaving = 1,

    /// <summary>Writes of rows update the index, but reads do not use it, because it may lack rows that existed before.</summary>
    Filling = 2,

    /// <summary>The index is complete, and reads use it.</summary>
    Ready = 3,
}

/// <summary>The state of an index.</summary>
/// <param name="Id">The id of the index, which is never reused.</param>
/// <param name="Phase">The phase of its life.</param>
[Encoded]
public sealed record IndexState(long Id, IndexPhase Phase)
{
    /// <summary>
    /// The oldest timestamp at which reads can use the index; zero if it was created with its table. Rows have no entries before that
    /// timestamp.
    /// </summary>
    [NotEncoded]
    public HlcTimestamp ReadableFrom { get; init; }
}
