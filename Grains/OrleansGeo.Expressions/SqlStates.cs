namespace OrleansGeo.Expressions;

/// <summary>The SQLSTATEs of errors, in the order of their codes. They are those of PostgreSQL.</summary>
internal static class SqlStates
{
    public const string FeatureNotSupported = "0A000";
    public const string CardinalityViolation = "21000";
    public const string DataException = "22000";
    public const string StringTooLong = "22001";
    public const string NumericOutOfRange = "22003";
    public const string NullNotAllowed = "22004";
    public const string InvalidDatetimeFormat = "22007";
    public const string DatetimeOverflow = "22008";
    public const string InvalidTimeZoneOffset = "22009";
    public const string SubstringError = "22011";
    public const string DivisionByZero = "22012";
    public const string IntervalFieldOverflow = "22015";
    public const string InvalidRegularExpression = "2201B";
    public const string InvalidLogarithmArgument = "2201E";
    public const string InvalidPowerArgument = "2201F";
    public const string InvalidLimit = "2201W";
    public const string InvalidOffset = "2201X";
    public const string InvalidCharacter = "22021";
    public const string InvalidParameterValue = "22023";
    public const string InvalidEscapeSequence = "22025";
    public const string ArraySubscriptError = "2202E";
    public const string InvalidTextRepresentation = "22P02";
    public const string UntranslatableCharacter = "22P05";
    public const string UndefinedSchema = "3F000";
    public const string InvalidCatalogName = "3D000";
    public const string SyntaxError = "42601";
    public const string DuplicateColumn = "42701";
    public const string AmbiguousColumn = "42702";
    public const string UndefinedColumn = "42703";
    public const string UndefinedObject = "42704";
    public const string DuplicateAlias = "42712";
    public const string AmbiguousFunction = "42725";
    public const string GroupingError = "42803";
    public const string DatatypeMismatch = "42804";
    public const string WrongObjectType = "42809";
    public const string CannotCoerce = "42846";
    public const string UndefinedFunction = "42883";
    public const string UndefinedTable = "42P01";
    public const string UndefinedParameter = "42P02";
    public const string AmbiguousAlias = "42P09";
    public const string InvalidColumnReference = "42P10";
    public const string IndeterminateDatatype = "42P18";
    public const string InvalidRecursion = "42P19";
    public const string WindowingError = "42P20";
    public const string InsufficientResources = "53000";
    public const string OutOfMemory = "53200";
    public const string LimitExceeded = "54000";
    public const string TooComplex = "54001";
    public const string TooManyColumns = "54011";
    public const string TooManyArguments = "54023";
    public const string QueryCanceled = "57014";
    public const string CannotConnectNow = "57P03";
    public const string SnapshotTooOld = "72000";
}
