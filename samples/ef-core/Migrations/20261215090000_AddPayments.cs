using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

namespace OrleansGeo.Samples.EfCore.Migrations;

[DbContext(typeof(WalletContext))]
[Migration("20261215090000_AddPayments")]
internal sealed class AddPayments : Migration
{
    protected override void Up(MigrationBuilder migrationBuilder)
    {
        migrationBuilder.CreateTable(
            name: "Payments",
            columns: table => new
            {
                Id = table.Column<Guid>(type: "uuid", nullable: false),
                WalletId = table.Column<Guid>(type: "uuid", nullable: false),
                Amount = table.Column<decimal>(type: "numeric(12,2)", precision: 12, scale: 2, nullable: false),
            },
            constraints: table =>
            {
                table.PrimaryKey("PK_Payments", payment => new { payment.WalletId, payment.Id });
                table.ForeignKey(
                    "FK_Payments_Wallets_WalletId", payment => payment.WalletId, "Wallets", "Id", onDelete: ReferentialAction.Cascade);
            });

        // Each payment is in the region of its wallet, whichever node inserts it.
        migrationBuilder.Sql("""ALTER TABLE "Payments" SET LOCALITY REGIONAL BY ROW FOLLOWS "Wallets" ("WalletId")""");
    }

    protected override void Down(MigrationBuilder migrationBuilder) => migrationBuilder.DropTable("Payments");
}
