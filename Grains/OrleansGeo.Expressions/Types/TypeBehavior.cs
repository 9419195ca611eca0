using System.Buffers;

namespace OrleansGeo.Expressions;

/// <summary>
/// One type of SQL: its order, its forms as text, in PostgreSQL's binary format, between nodes and in columns, and what the system tables
/// show of it. No method gets a null.
/// </summary>
internal abstract class TypeBehavior
{
    /// <summary>The <see cref="Length"/> of a type whose values vary in size.</summary>
    public const int VariableLength = -1;

    public virtual TypeCategory Category => TypeCategory.Other;

    /// <summary>The letter of the category in pg_type.</summary>
    public virtual char CategoryLetter => Category.Letter();

    /// <summary>The bytes of a value in PostgreSQL. This and the next three are only shown: rows are stored differently here.</summary>
    public virtual int Length => VariableLength;

    public virtual char Alignment => Length switch { 2 => 's', 4 or VariableLength => 'i', 8 => 'd', _ => 'c' };

    public virtual char StorageStrategy => Length == VariableLength ? 'x' : 'p';

    public virtual long CollationOid => 0;

    public bool IsPassedByValue => Length is > 0 and <= 8;

    /// <summary>The type of the values in a column; <see cref="DatumType.None"/> if no column can have this type.</summary>
    public virtual DatumType Storage => DatumType.None;

    /// <summary>Whether keys have the order and the equality of SQL.</summary>
    public virtual bool KeepsOrder => Storage != DatumType.Json;

    /// <summary>Whether a key or index finds the values that are equal in SQL, but gives no order and no ranges.</summary>
    public virtual bool HasUnorderedKeys => false;

    public abstract int Compare(SqlValue left, SqlValue right);

    /// <summary>Returns a number by which a sort saves most comparisons. A value with a lower number is before one with a higher.</summary>
    public virtual ulong OrderPrefix(SqlValue value) => 0;

    /// <summary>Returns the same number for values that compare as equal.</summary>
    public abstract int Hash(SqlValue value);

    public abstract SqlValue Parse(string text, EvaluationContext context);

    /// <summary>Returns the text that a session sees. It only reads the context.</summary>
    public abstract string Format(SqlValue value, EvaluationContext context);

    /// <summary>Applies the modifiers of <paramref name="type"/>. It is called only for a type that has some.</summary>
    public virtual SqlValue Fit(SqlValue value, SqlType type, bool truncates) => value;

    /// <summary>Reads the format of PostgreSQL's function <c>*_recv</c>, without applying modifiers.</summary>
    public abstract SqlValue ReadBinary(ref WireReader reader, EvaluationContext context);

    /// <summary>Writes the format of PostgreSQL's function <c>*_send</c>.</summary>
    public abstract void WriteBinary(IBufferWriter<byte> output, SqlValue value);

    /// <summary>Writes a value exactly, for another node. The form never changes. The default is for a value that is one number.</summary>
    public virtual void Encode(CodecWriter writer, SqlValue value) => writer.WriteInt64(value.AsInt64);

    /// <summary>Reads the output of <see cref="Encode"/>.</summary>
    /// <exception cref="CodecException">The bytes are not a value of the type.</exception>
    public virtual SqlValue Decode(ref CodecReader reader) => SqlValue.Int64(reader.ReadInt64());

    /// <summary>Fails with 0A000 unless a column can have the type with these modifiers.</summary>
    public virtual void CheckColumn(SqlType type)
    {
        if (Storage == DatumType.None)
        {
            throw SqlException.Unsupported($"a column of the type {type.Name}");
        }
    }

    /// <summary>Converts a stored value. The default is for a type that is stored as its text, which every client can read.</summary>
    public virtual SqlValue FromStored(Datum value, StoredType column, EvaluationContext context) => Parse(value.AsString(), context);

    /// <summary>The reverse of <see cref="FromStored"/>; null if no column can hold the value.</summary>
    public virtual Datum? ToStored(SqlValue value, StoredType column) => Datum.FromString(column.Sql.Format(value));

    /// <summary>Returns the error for a value that <see cref="ToStored"/> has refused.</summary>
    public virtual SqlException CannotStore(SqlValue value, StoredType column) =>
        new(SqlStates.LimitExceeded, "a column cannot hold the value");

    /// <summary>See <see cref="StoredType.CheckNew"/>.</summary>
    public virtual void CheckNew(Datum value)
    {
    }

    /// <summary>Whether <see cref="Assign"/> can change or refuse a value.</summary>
    public virtual bool HasLimits(SqlType type) => false;

    /// <summary>Rounds a value that does not come from SQL as an assignment does. It is called only for a type that has limits.</summary>
    /// <exception cref="SqlException">The value does not fit.</exception>
    public virtual Datum Assign(Datum value, StoredType column, EvaluationContext context) =>
        column.Store(column.Sql.Parse(value.AsString(), context));

    /// <summary>Returns the spelling in which a column stores a value that a client has spelled in its own way. It never rounds.</summary>
    /// <exception cref="SqlException">It is not a value of the type.</exception>
    public virtual Datum Respell(Datum value, StoredType column) => value;

    /// <summary>Whether a literal of SQL is rounded when it is read, before any modifier applies.</summary>
    public virtual bool RoundsLiterals => false;

    /// <summary>Whether every stored value of <paramref name="other"/> is a value of <paramref name="type"/>, as it is.</summary>
    public virtual bool Holds(SqlType type, SqlType other) =>
        type.Kind == other.Kind && (type.Precision ?? SqlType.SecondDigitsMax) >= (other.Precision ?? SqlType.SecondDigitsMax);

    /// <summary>Returns the <see cref="OrderPrefix"/> of a signed number.</summary>
    protected static ulong PrefixOf(long number) => (ulong)(number ^ long.MinValue);

    protected static SqlException InvalidText(string typeName, string text) =>
        new(SqlStates.InvalidTextRepresentation, $"invalid input syntax for type {typeName}: \"{ValueLimits.Excerpt(text)}\"");
}
