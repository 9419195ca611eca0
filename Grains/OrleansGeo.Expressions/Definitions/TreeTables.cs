using OrleansGeo.Primitives;

namespace OrleansGeo.Expressions;

/// <summary>
/// The columns and objects of one stored tree. Its bytes refer to them by their positions here, so a new name changes no byte. The tree has
/// no copy of the type of a column, or of an enum that a column has.
/// </summary>
/// <param name="inputs">The columns that the tree reads.</param>
/// <param name="target">The type of the column that gets its value, or null.</param>
/// <param name="links">The objects. Writing a tree adds to them.</param>
internal sealed class TreeTables(ColumnRef[] inputs, SqlType? target, List<ObjectLink> links)
{
    private const string NoCollation = "";
    private const string UndecidedCollation = "?";

    private readonly EnumType?[] _enums = [.. inputs.Select(static one => one.Type).Append(target).Select(EnumOf)];

    // The numbers are stored, and never change.
    private enum TypeForm : byte
    {
        BuiltIn = 1,
        EnumOfColumn = 2,
        Linked = 3,
        Row = 4,

        // The row of a table, whose columns may change. Each value has its own fields.
        OpenRow = 5,
    }

    /// <summary>Returns the whole rows that the tree can read, with the present columns of their table.</summary>
    public Func<Expression[]> Rows { get; init; } = static () => [];

    public void WriteWholeRow(CodecWriter writer, Expression row) =>
        writer.WriteInt32(Array.FindIndex(Rows(), one => one.ColumnIds().FirstOrDefault() == row.ColumnIds().FirstOrDefault()));

    public Expression ReadWholeRow(ref CodecReader reader) => ItemAt(Rows(), reader.ReadInt32());

    public void WriteColumn(CodecWriter writer, ColumnRef column) =>
        writer.WriteInt32(Array.FindIndex(inputs, one => one.Column == column.Column));

    public ColumnRef ReadColumn(ref CodecReader reader) => ItemAt(inputs, reader.ReadInt32());

    public void WriteLink(CodecWriter writer, ObjectLink link)
    {
        if (!links.Contains(link))
        {
            links.Add(link);
        }

        writer.WriteInt32(links.IndexOf(link));
    }

    public ObjectLink ReadLink(ref CodecReader reader) => ItemAt(links, reader.ReadInt32());

    /// <summary>Writes a type. An enum or domain becomes a reference.</summary>
    public void WriteType(CodecWriter writer, SqlType type)
    {
        var isArray = type is { Element: not null, Domain: null, IsVector: false };
        var scalar = isArray ? type.Element! : type;
        writer.WriteBool(isArray);
        writer.WriteString(type.Collation == Collation.Undecided ? UndecidedCollation : type.Collation?.Declaration ?? NoCollation);
        if (scalar.Definition is { } defined)
        {
            WriteDefined(writer, defined);
        }
        else if (scalar.Shape is { Table: null } shape)
        {
            WriteRow(writer, shape);
        }
        else if (scalar.Kind == TypeKind.Record)
        {
            writer.WriteByte((byte)TypeForm.OpenRow);
        }
        else
        {
            writer.WriteByte((byte)TypeForm.BuiltIn);
            writer.WriteType(scalar);
        }
    }

    public SqlType ReadType(ref CodecReader reader)
    {
        var (isArray, collation) = (reader.ReadBool(), reader.ReadString());
        var scalar = reader.ReadEnum<TypeForm>("form of a type") switch
        {
            TypeForm.BuiltIn => reader.ReadType(),
            TypeForm.EnumOfColumn => ItemAt(_enums, reader.ReadInt32())?.Type ?? throw new CodecException("a column has lost its enum"),
            TypeForm.Linked => ReadLink(ref reader).Type?.Type ?? throw new CodecException("a link has lost its type"),
            TypeForm.OpenRow => SqlType.Record,
            _ => new RecordShape(reader.ReadList((ref r) => new RecordField(r.ReadString(), ReadType(ref r)))).ToType(),
        };
        var type = isArray ? scalar.ToArray() : scalar;
        return collation switch
        {
            NoCollation => type,
            UndecidedCollation => type.WithCollation(Collation.Undecided),
            _ => type.WithCollation(CollatedTypes.Parse($"text COLLATE {collation}")?.Collation),
        };
    }

    private static EnumType? EnumOf(SqlType? type) => (type?.Element ?? type)?.Enum;

    private static T ItemAt<T>(IReadOnlyList<T> items, int index)
    {
        if (index < 0 || index >= items.Count)
        {
            throw new CodecException("an expression refers to a column or object that it does not list");
        }

        return items[index];
    }

    private void WriteDefined(CodecWriter writer, DefinedType type)
    {
        var column = Array.FindIndex(_enums, one => one?.Identity.Oid == type.Identity.Oid);
        writer.WriteByte((byte)(column < 0 ? TypeForm.Linked : TypeForm.EnumOfColumn));
        if (column < 0)
        {
            WriteLink(writer, new(LinkKind.Type, type.Identity.Record, Part: 0, type.Identity.QualifiedName) { Type = type });
        }
        else
        {
            writer.WriteInt32(column);
        }
    }

    private void WriteRow(CodecWriter writer, RecordShape shape)
    {
        writer.WriteByte((byte)TypeForm.Row);
        writer.WriteList(shape.Fields, (w, field) =>
        {
            w.WriteString(field.Name);
            WriteType(w, field.Type);
        });
    }
}
