namespace OrleansGeo.Expressions;

/// <summary>An order of texts other than that of their code points. There is one object for each order.</summary>
internal abstract class TextOrder
{
    // Threads may create the same behavior twice, which does no harm.
    private readonly TypeBehavior?[] _behaviors = new TypeBehavior?[2 * (int)TypeKind.Array];

    /// <inheritdoc cref="Collation.IsDeterministic"/>
    public abstract bool IsDeterministic { get; }

    public abstract int Compare(ReadOnlyMemory<char> left, ReadOnlyMemory<char> right);

    /// <summary>Returns the same number for texts that compare as equal.</summary>
    public abstract int Hash(ReadOnlySpan<char> text);

    /// <summary>Returns the behavior of a type of strings, or of an array of them, in this order.</summary>
    public TypeBehavior BehaviorOf(SqlType type) => type.Element is { } element
        ? _behaviors[(int)TypeKind.Array + (int)element.Kind] ??= new ArrayBehavior(type.Plain, BehaviorOf(element))
        : _behaviors[(int)type.Kind] ??= ((StringBehavior)type.Plain.Behavior).InOrder(this);
}

/// <summary>See <see cref="Collation.Undecided"/>.</summary>
internal sealed class UndecidedOrder : TextOrder
{
    public override bool IsDeterministic => false;

    public static SqlException Error(string use) => new(
        SqlStates.IndeterminateCollation, $"could not determine which collation to use for {use}; choose one with COLLATE");

    public override int Compare(ReadOnlyMemory<char> left, ReadOnlyMemory<char> right) => throw Error("string comparison");

    public override int Hash(ReadOnlySpan<char> text) => throw Error("string hashing");
}
