// Command payment records payments and product images. It writes only to MySQL, and cdcd
// publishes each committed row.
package main

import (
	"database/sql"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/url"
	"os"
	"strconv"
	"time"

	_ "github.com/go-sql-driver/mysql"
)

type service struct{ db *sql.DB }

func main() {
	db, err := sql.Open("mysql", os.Getenv("PAYMENT_DSN"))
	if err != nil {
		log.Fatal(err)
	}
	s, mux := service{db}, http.NewServeMux()
	mux.HandleFunc("POST /products/{id}/payments", s.addPayment)
	mux.HandleFunc("POST /products/{id}/images", s.addImage)
	server := http.Server{Addr: os.Getenv("PAYMENT_ADDR"), Handler: mux, ReadTimeout: time.Minute}
	log.Fatal(server.ListenAndServe())
}

func (s service) addPayment(w http.ResponseWriter, r *http.Request) {
	quantity, err := strconv.Atoi(r.URL.Query().Get("quantity"))
	if err != nil || quantity < 1 || quantity > 100 {
		http.Error(w, "quantity must be from 1 to 100", http.StatusBadRequest)
		return
	}
	s.insert(w, r, `INSERT INTO payments (product_id, quantity, total)
		SELECT id, ?, ? * price FROM products WHERE id = ?`, quantity, quantity)
}

func (s service) addImage(w http.ResponseWriter, r *http.Request) {
	content, err := io.ReadAll(http.MaxBytesReader(w, r.Body, 25<<20))
	if err != nil || len(content) == 0 {
		http.Error(w, "the body must be an image of at most 25 MiB", http.StatusBadRequest)
		return
	}
	s.insert(w, r, "INSERT INTO images (product_id, content) SELECT id, ? FROM products WHERE id = ?", content)
}

// insert runs a statement whose last parameter is the product's id, and responds with the new row's id.
func (s service) insert(w http.ResponseWriter, r *http.Request, statement string, args ...any) {
	product, err := strconv.ParseInt(r.PathValue("id"), 10, 64)
	if err != nil {
		http.Error(w, "the product id must be a number", http.StatusBadRequest)
		return
	}
	// cdcd copies the id into a record header. Escaping prevents it from ending the comment.
	comment := "/*requestId='" + url.PathEscape(r.Header.Get("X-Request-Id")) + "'*/ "
	var id int64
	result, err := s.db.ExecContext(r.Context(), comment+statement, append(args, product)...)
	if err == nil {
		id, err = result.LastInsertId()
	}
	switch {
	case err != nil:
		log.Printf("insert: %v", err)
		http.Error(w, "database error", http.StatusInternalServerError)
	case id == 0:
		http.Error(w, "unknown product", http.StatusNotFound)
	default:
		w.WriteHeader(http.StatusCreated)
		_, _ = fmt.Fprintln(w, id) // fails only if the client has disconnected
	}
}
