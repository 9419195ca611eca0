namespace OrleansGeo.Expressions;

/// <summary>A type with its modifiers. It compares, hashes, parses and formats values, none of which may be null.</summary>
internal sealed record SqlType(TypeKind Kind)
{
    /// <summary>The greatest <see cref="Precision"/> of a time.</summary>
    public const int SecondDigitsMax = 6;

    public static readonly SqlType Unknown = new(TypeKind.Unknown);
    public static readonly SqlType Boolean = new(TypeKind.Boolean);
    public static readonly SqlType SmallInt = new(TypeKind.SmallInt);
    public static readonly SqlType Integer = new(TypeKind.Integer);
    public static readonly SqlType BigInt = new(TypeKind.BigInt);
    public static readonly SqlType Real = new(TypeKind.Real);
    public static readonly SqlType Double = new(TypeKind.Double);
    public static readonly SqlType Numeric = new(TypeKind.Numeric);
    public static readonly SqlType Text = new(TypeKind.Text);
    public static readonly SqlType VarChar = new(TypeKind.VarChar);
    public static readonly SqlType Char = new(TypeKind.Char);
    public static readonly SqlType Bytea = new(TypeKind.Bytea);
    public static readonly SqlType Uuid = new(TypeKind.Uuid);
    public static readonly SqlType Date = new(TypeKind.Date);
    public static readonly SqlType Time = new(TypeKind.Time);
    public static readonly SqlType Timestamp = new(TypeKind.Timestamp);
    public static readonly SqlType TimestampTz = new(TypeKind.TimestampTz);
    public static readonly SqlType Interval = new(TypeKind.Interval);
    public static readonly SqlType Jsonb = new(TypeKind.Jsonb);
    public static readonly SqlType Json = new(TypeKind.Json);
    public static readonly SqlType Citext = new(TypeKind.Citext);
    public static readonly SqlType Money = new(TypeKind.Money);
    public static readonly SqlType Inet = new(TypeKind.Inet);
    public static readonly SqlType Cidr = new(TypeKind.Cidr);
    public static readonly SqlType RegType = new(TypeKind.RegType);
    public static readonly SqlType Oid = new(TypeKind.Oid);
    public static readonly SqlType Xid = new(TypeKind.Xid);
    public static readonly SqlType RegClass = new(TypeKind.RegClass);
    public static readonly SqlType RegNamespace = new(TypeKind.RegNamespace);
    public static readonly SqlType RegProc = new(TypeKind.RegProc);
    public static readonly SqlType RegProcedure = new(TypeKind.RegProcedure);
    public static readonly SqlType Identifier = new(TypeKind.Name);
    public static readonly SqlType Letter = new(TypeKind.Letter);
    public static readonly SqlType Void = new(TypeKind.Void);
    public static readonly SqlType Record = new(TypeKind.Record);
    public static readonly SqlType Int2Vector = new(TypeKind.Array) { Element = SmallInt, IsVector = true };
    public static readonly SqlType OidVector = new(TypeKind.Array) { Element = Oid, IsVector = true };

    /// <summary>A parameter that takes each argument as it is, also an unknown literal.</summary>
    public static readonly SqlType Any = new(TypeKind.Any);
    public static readonly SqlType AnyElement = new(TypeKind.AnyElement);
    public static readonly SqlType AnyNonArray = new(TypeKind.AnyNonArray);
    public static readonly SqlType AnyArray = new(TypeKind.AnyArray);
    public static readonly SqlType AnyEnum = new(TypeKind.AnyEnum);
    public static readonly SqlType AnyCompatible = new(TypeKind.AnyCompatible);
    public static readonly SqlType AnyCompatibleArray = new(TypeKind.AnyCompatibleArray);

    private static readonly EvaluationContext s_noSession = new();

    // No type has both a shape and a definition, and a further field would make every type larger.
    private readonly object? _detail;

    /// <summary>The n of varchar(n) and char(n), in code points.</summary>
    public int? Length { get; init; }

    /// <summary>The p of numeric(p,s), or the digits of fractional seconds of a time, timestamp or interval.</summary>
    public int? Precision { get; init; }

    /// <summary>The s of numeric(p,s).</summary>
    public int? Scale { get; init; }

    /// <summary>The type of an array's elements, with its modifiers.</summary>
    public SqlType? Element { get; init; }

    /// <summary>The fields of a record; null if they can differ from value to value.</summary>
    public RecordShape? Shape { get => _detail as RecordShape; init => _detail = value; }

    /// <summary>The enum or domain that this type is, or that its elements are; null for a built-in type.</summary>
    public DefinedType? Definition { get => _detail as DefinedType ?? Element?.Definition; init => _detail = value; }

    /// <summary>The enum of a type of that kind, also below a domain; else null.</summary>
    public EnumType? Enum => _detail as EnumType ?? Domain?.Base.Enum;

    /// <summary>The domain, which counts as a modifier, or null. That of the elements of an array does not count.</summary>
    public DomainType? Domain => _detail as DomainType;

    /// <summary>Whether this is a domain or an array of one. Only expressions have such arrays, and no columns.</summary>
    public bool HasDomain => (Domain ?? Element?.Domain) is not null;

    /// <summary>The type in the result of a function for any type. It keeps a domain, but no other modifier.</summary>
    public SqlType WithOnlyDomain => HasDomain ? this : WithoutModifiers;

    /// <summary>The type below all domains, with its other modifiers.</summary>
    public SqlType WithoutDomain => _detail is DomainType domain ? domain.Base.WithoutDomain.WithCollation(Collation) : this;

    /// <summary>The type that has the same values in the order of keys.</summary>
    public SqlType InKeyOrder => Kind == TypeKind.Enum ? Text : WithCollation(null);

    /// <summary>Whether this is int2vector or oidvector: an array that begins at 0, and whose text is like "1 2".</summary>
    public bool IsVector { get; init; }

    /// <summary>The collation of a string or of the strings in an array; null for the default. The name of the type lacks it.</summary>
    public Collation? Collation { get => Element is null ? field : Element.Collation; private init; }

    /// <summary>The subscript of the first element of an array.</summary>
    public int LowerBound => IsVector ? 0 : 1;

    public bool IsInteger => Kind is TypeKind.SmallInt or TypeKind.Integer or TypeKind.BigInt;

    public bool IsFloat => Kind is TypeKind.Real or TypeKind.Double;

    public bool IsString => Kind is TypeKind.Text or TypeKind.VarChar or TypeKind.Char or TypeKind.Name or TypeKind.Citext;

    public bool IsNetwork => Kind is TypeKind.Inet or TypeKind.Cidr;

    /// <summary>Whether different texts can be equal. An index then has keys that are made from the texts.</summary>
    public bool HasLooseEquality => Kind == TypeKind.Citext || Collation is { IsDeterministic: false };

    public bool IsCollatable => (Element ?? this) is { IsString: true, Kind: not TypeKind.Citext } or { Kind: TypeKind.Unknown };

    public bool IsJson => Kind is TypeKind.Jsonb or TypeKind.Json;

    /// <summary>Whether this is a record, or an array of records.</summary>
    public bool HasRecords => (Element ?? this).Kind == TypeKind.Record;

    public bool HasModifiers => Length is not null || Precision is not null || Element is { HasModifiers: true } || Domain is not null;

    public SqlType WithoutModifiers => !HasModifiers ? this
        : Domain is not null ? WithoutDomain.WithoutModifiers
        : Element is null ? new(Kind) { Collation = Collation } : Element.WithoutModifiers.ToArray();

    /// <summary>The type with neither modifiers nor a collation, as functions and parameters have it.</summary>
    public SqlType Plain => WithoutModifiers.WithCollation(null);

    /// <summary>The text that shows the type of a column, with its collation or its whole <see cref="Definition"/>.</summary>
    public string Declaration => this switch
    {
        { Definition: EnumType labels, Element: not null } => labels.ArrayDeclaration,
        { Definition: { } defined } => defined.Declaration,
        { Collation: { } collation } => $"{this} COLLATE {collation.Declaration}",
        _ => ToString(),
    };

    /// <summary>The text that means the type and its modifiers with any search path.</summary>
    public string QualifiedName => Definition is { } defined ? TypeNames.Display(this, defined.Identity.QualifiedName) : ToString();

    /// <summary>The name that pg_typeof prints, such as "character varying". <see cref="ToString"/> adds the modifiers.</summary>
    public string Name => TypeNames.Display(WithoutModifiers);

    /// <summary>The name in pg_type, such as "int4", of the type or of its elements. A cast gives its column this name.</summary>
    public string ShortName => TypeNames.Short(this);

    /// <summary>The operations on values. A loop should keep this object.</summary>
    public TypeBehavior Behavior => TypeBehaviors.Of(this);

    /// <summary>Returns the type of a name in lower case with single spaces, such as "double precision", and its modifiers.</summary>
    /// <exception cref="SqlException">0A000 for another type of PostgreSQL, 42704 for an unknown name, or wrong modifiers.</exception>
    public static SqlType Named(string name, params ReadOnlySpan<int> modifiers) => TypeNames.Find(name, modifiers);

    /// <summary>Returns the type of arrays of this type. An array type stays as it is.</summary>
    public SqlType ToArray() => Kind == TypeKind.Array ? this : new(TypeKind.Array) { Element = this };

    /// <summary>Returns the type with another collation. A type that can have none stays as it is.</summary>
    public SqlType WithCollation(Collation? collation) => Collation == collation || !IsCollatable ? this
        : Element is null ? this with { Collation = collation } : this with { Element = Element.WithCollation(collation) };

    /// <summary>Tells if values of both types can be compared and hashed together without a cast, given the same collation.</summary>
    public bool SharesBehaviorWith(SqlType other) =>
        (IsInteger && other.IsInteger) || (IsFloat && other.IsFloat) || (IsNetwork && other.IsNetwork)
        || (Kind is TypeKind.Text or TypeKind.VarChar or TypeKind.Name && other.Kind is TypeKind.Text or TypeKind.VarChar or TypeKind.Name)
        || (Kind == other.Kind && Equals(Enum, other.Enum) && (Element is null || Element.SharesBehaviorWith(other.Element!)));

    /// <summary>True if both types, and their elements, have the same kind and the same enum.</summary>
    public bool HasKindOf(SqlType other) => Kind == other.Kind && Equals(Enum, other.Enum) && Element?.HasKindOf(other.Element!) != false;

    public int Compare(SqlValue left, SqlValue right) => Behavior.Compare(left, right);

    public int Hash(SqlValue value) => Behavior.Hash(value);

    /// <summary>Reads PostgreSQL's text form, and applies the modifiers as an assignment does.</summary>
    public SqlValue Parse(string text, EvaluationContext context) => Fit(Behavior.Parse(text, context), truncates: false);

    /// <summary>Returns PostgreSQL's text form, as a session sees it.</summary>
    public string Format(SqlValue value, EvaluationContext context) => Behavior.Format(value, context);

    /// <summary>Returns the text form with the default settings, for texts that are stored or shared between sessions.</summary>
    public string Format(SqlValue value) => Format(value, s_noSession);

    /// <summary>Reads PostgreSQL's binary format, and applies the modifiers as an assignment does.</summary>
    /// <exception cref="SqlException">22P03 or 22021 for malformed bytes, or the type's error for a value out of its range.</exception>
    public SqlValue ReadBinary(ReadOnlySpan<byte> bytes, EvaluationContext context)
    {
        var reader = new WireReader(bytes);
        var value = Behavior.ReadBinary(ref reader, context);
        reader.ExpectEnd();
        return Fit(value, truncates: false);
    }

    /// <summary>Applies the modifiers: it rounds, pads, or fails. Only an explicit cast truncates text.</summary>
    public SqlValue Fit(SqlValue value, bool truncates) => !HasModifiers ? value
        : Domain is { } domain ? FitDomain(domain, value, truncates)
        : Element is null ? Behavior.Fit(value, this, truncates)
        : Element.FitAll(value, truncates);

    public override string ToString() => TypeNames.Display(this);

    private SqlValue FitDomain(DomainType domain, SqlValue value, bool truncates)
    {
        value = WithoutDomain.Fit(value, truncates);
        domain.Check(value);
        return value;
    }

    private SqlValue FitAll(SqlValue array, bool truncates) =>
        SqlValue.Array(Array.ConvertAll(array.AsArray, item => item.IsNull ? item : Fit(item, truncates)), array.LowerBound);
}
